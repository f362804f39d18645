import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingSync
import Testing

/// A chain of states with many accounts, some of them with slots and code, one with many slots. Each block changes a few.
struct StateSource {
    let chain = ChainStore(MemoryStore())
    private(set) var pivots: [StatePivot] = []
    private var head = Header()
    private var random: NodeRandom
    private let accounts: [Hash32]

    init(seed: UInt64, accounts count: Int = 400) throws {
        random = NodeRandom(seed: seed)
        accounts = (0..<count).map { index in
            Keccak256.hash((index < 1 << 16 ? [0, 8] : [0, 8, 16]).map { UInt8(truncatingIfNeeded: index >> $0) })
        }
        var batch = WriteBatch()
        batch.finishState(after: BlockID(number: 0, hash: head.hash), root: head.stateRoot)
        put(head, &batch)
        try chain.store.write(batch, durable: true)
        try grow(accounts.indices.map { ($0, $0 == 7 ? 900 : $0 % 10 == 0 ? 1 + $0 % 40 : 0) })
    }

    private func put(_ header: Header, _ batch: inout WriteBatch) {
        batch.put(header: header, hash: header.hash, totalDifficulty: .zero)
        batch.putCanonical(Block(header: header, body: BlockBody()))
    }

    /// Adds a block that changes, adds and removes some accounts and slots.
    mutating func grow() throws {
        try grow(
            (0..<25).map { _ in
                let index = Int.random(in: accounts.indices, using: &random)
                return (index, Int.random(in: 0..<3, using: &random) == 0 ? 8 : -Int.random(in: 0...1, using: &random))
            })
    }

    /// Adds a block after which no account has slots. Every second one that had some is gone.
    mutating func growEmptying() throws {
        try grow(accounts.indices.filter { $0 == 7 || $0 % 10 == 0 }.map { ($0, $0 % 20 == 0 ? -1 : -2) })
    }

    /// - Parameter changes: accounts with the number of slots to set; -1 to remove the account, -2 to remove its slots.
    private mutating func grow(_ changes: [(index: Int, slots: Int)]) throws {
        let state = try chain.state(after: head.hash)
        var tries = try StateTries(state)
        var codes: [(hash: Hash32, code: [UInt8])] = []
        for (index, slots) in Dictionary(changes, uniquingKeysWith: { $1 }).sorted(by: { $0.key < $1.key }) {
            let hash = accounts[index]
            let old = try state.account(hash)
            var account = slots == -1 ? nil : old ?? Account()
            account?.balance = UInt256(UInt64.random(in: 1...1 << 50, using: &random))
            if slots > 0 {
                let code = [UInt8(index % 30), UInt8(slots & 15)]
                account?.codeHash = Keccak256.hash(code)
                codes.append((Keccak256.hash(code), code))
            }
            var changed = try (0..<max(0, slots)).map { slot in
                var writer = RLPWriter()
                writer.write(UInt64.random(in: 1...1 << 40, using: &random))
                let key = Keccak256.hash([UInt8(slot & 255), UInt8(slot >> 8), 2])
                let value = head.number > 0 && slot % 3 == 0 ? [] : writer.bytes
                return SlotChange(key, from: try state.slot(key, of: hash) ?? [], to: value)
            }
            if slots == -2 {
                try state.forEachSlot(of: hash) { slot, value in
                    changed.append(SlotChange(slot, from: value, to: []))
                    return true
                }
            }
            _ = try tries.update(account, replacing: old, at: hash, slots: changed)
        }
        var diff = tries.commit()
        diff.codes = codes
        let parent = head.hash
        (head.number, head.parentHash, head.stateRoot) = (head.number + 1, parent, diff.root)
        let block = BlockID(number: head.number, hash: head.hash)
        var batch = WriteBatch()
        put(head, &batch)
        try chain.put(diff, after: block, parent: parent, isHead: true, into: &batch)
        try chain.store.write(batch, durable: false)
        pivots.append(StatePivot(block: block, root: diff.root))
    }

    /// Compares all records of a state with those of another store.
    func check(_ block: BlockID, in other: ChainStore, location: SourceLocation = #_sourceLocation) throws {
        #expect(try other.stateHead()?.block == block, sourceLocation: location)
        #expect(try other.stateProgress() == nil && other.missingParts().isEmpty, sourceLocation: location)
        _ = try #require(try other.verifyState(), sourceLocation: location)
        var found: [[[UInt8]]] = [[], []]
        for (index, state) in try [chain.state(after: block.hash), other.state(after: block.hash)]
            .enumerated()
        {
            var hashes: [Hash32] = []
            try state.forEachAccount { hash, slim in
                hashes.append(hash)
                found[index].append(hash.bytes + slim)
                return true
            }
            for account in hashes {
                try state.forEachSlot(of: account) { slot, value in
                    found[index].append(slot.bytes + value)
                    return true
                }
                if let code = try state.account(account)?.codeHash {
                    #expect(try state.code(code) != nil, "a code is missing", sourceLocation: location)
                }
            }
        }
        #expect(found[0] == found[1], sourceLocation: location)
    }
}
