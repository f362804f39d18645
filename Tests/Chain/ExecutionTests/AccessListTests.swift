import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@Suite("Access lists of blocks (EIP-7928)")
struct AccessListTests {
    private let slot = UInt256(7)
    private let address = Address(repeating: 1)

    /// The state of the genesis block.
    private func genesis() throws -> (StateChain, WorldState) {
        var (states, state) = (StateChain(), WorldState())
        for (address, code) in ListedChain.accounts {
            let address = try #require(Address(hex: address))
            if code.isEmpty {
                let ether = UInt256(1_000_000_000_000_000_000)
                try state.setAccount(Account(balance: ether &* 1_000_000), at: address)
            } else {
                try state.setAccount(Account(nonce: 1), at: address)
                try state.setCode(code, of: address)
            }
        }
        #expect(try states.commit(&state).hex == ListedChain.genesisRoot)
        return (states, try states.state())
    }

    @Test("go-ethereum's lists lead from its first state to the next ones")
    func knownAnswers() throws {
        var (states, state) = try genesis()
        var merged: [Address: AccountChange] = [:]
        for block in ListedChain.blocks {
            #expect(Keccak256.hash(block.list).hex == block.listHash)
            let list = try AccessList(
                rlp: block.list, gasLimit: ListedChain.gasLimit, transactionCount: block.transactions)
            list.merge(into: &merged)
            try state.apply(list.changes)
            #expect(try states.commit(&state).hex == block.stateRoot)
        }
        // All at once.
        (states, state) = try genesis()
        try state.apply(merged.values.sorted { $0.address < $1.address })
        #expect(try states.commit(&state).hex == ListedChain.blocks.last?.stateRoot)
    }

    @Test("no damage to a list is a trap, and a shorter one is an error")
    func damage() throws {
        let rlp = ListedChain.blocks[1].list
        for count in 0..<rlp.count {
            #expect(throws: AccessListError.self) {
                try AccessList(rlp: Array(rlp[..<count]), gasLimit: ListedChain.gasLimit)
            }
        }
        var random = NodeRandom(seed: 1)
        for _ in 0..<2_000 {
            var changed = rlp
            changed[Int.random(in: 0..<rlp.count, using: &random)] ^= 1 << UInt8.random(in: 0..<8, using: &random)
            _ = try? AccessList(rlp: changed, gasLimit: ListedChain.gasLimit, transactionCount: 8)
        }
    }

    /// An account that a block only reads isn't touched (go-ethereum #35494).
    @Test func emptyAccountsStayIfTheyAreOnlyRead() throws {
        let other = Address(repeating: 2)
        var (states, state) = (StateChain(), WorldState())
        for address in [address, other] { try state.setAccount(Account(), at: address) }
        try states.commit(&state)
        state = try states.state()
        let list = try list([.account(address, reads: [5]), .account(other, balances: [[1, 3], [2, 0]])])
        #expect(list.changes.map(\.address) == [other])
        try state.apply(list.changes)
        try states.commit(&state)
        var read = try states.state()
        #expect(try read.account(address) == Account() && read.account(other) == nil)
    }

    @Test func onlyTheLastValuesCount() throws {
        let list = try list([
            .account(
                address, writes: [[0, [[0, 1], [3, 0]]], [7, [[1, 9]]]], balances: [[0, 5], [2, 6]],
                nonces: [[1, 1], [2, 2]], codes: [[1, "a"], [3, ""]])
        ])
        let slots: [Hash32: UInt256] = [.zero: 0, slot.bigEndian: 9]
        #expect(list.changes == [AccountChange(address, balance: 6, nonce: 2, code: [], slots: slots)])
        #expect(try self.list([]).changes.isEmpty)
    }

    @Test("each rule is checked")
    func rules() throws {
        let other = Address(repeating: 2)
        let broken: [(AccessListRule, [Item])] = [
            (.addressOrder, [.account(other), .account(address)]),
            (.addressOrder, [.account(address), .account(address)]),
            (.slotOrder, [.account(address, writes: [[7, [[1, 1]]], [6, [[1, 1]]]])]),
            (.slotOrder, [.account(address, reads: [7, 7])]),
            (.indexOrder, [.account(address, balances: [[2, 1], [1, 1]])]),
            (.indexOrder, [.account(address, writes: [[7, [[1, 1], [1, 2]]]])]),
            (.lastIndex, [.account(address, nonces: [[4, 1]])]),
            (.writtenSlots, [.account(address, writes: [[7, []]])]),
            (.readSlots, [.account(address, writes: [[3, [[1, 1]]], [7, [[1, 1]]]], reads: [1, 7])]),
            (.size, (1...6).map { .account(Address(repeating: $0)) }),
            (.size, [.account(address, writes: [[3, [[1, 1]]], [7, [[1, 1]]]], reads: [1, 2, 4])]),
        ]
        for (rule, accounts) in broken {
            #expect(throws: AccessListError.brokenRule(rule)) { try list(accounts) }
        }
        #expect(Set(broken.map(\.0)) == Set(AccessListRule.allCases))
        // Just allowed: five items, and the index after all transactions.
        _ = try list([.account(address, writes: [[3, [[3, 1]]], [7, [[1, 1]]]], reads: [1, 4])])
    }

    @Test("numbers have no leading zeros, and codes at most 65,536 bytes")
    func forms() throws {
        let zero = Item.bytes([0, 1])
        let malformed: [(RLPError, Item)] = [
            (.nonCanonicalInteger, .account(address, reads: [zero])),
            (.nonCanonicalInteger, .account(address, balances: [[1, zero]])),
            (.integerOverflow, .account(address, balances: [[.bytes([1, 0, 0, 0, 0]), 1]])),
            (.integerOverflow, .account(address, reads: [.bytes([UInt8](repeating: 1, count: 33))])),
            (.tooMany(limit: 65_536), .account(address, codes: [[1, .bytes([UInt8](repeating: 1, count: 65_537))]])),
            (.trailingBytes, .account(address, balances: [[1, 1, 1]])),
            (.truncated, [.bytes(address.bytes), [], []]),
        ]
        for (error, account) in malformed {
            #expect(throws: AccessListError.malformed(error)) { try list([account]) }
        }
    }

    /// A list of a block with two transactions, whose gas is enough for five addresses and slots.
    private func list(_ accounts: [Item]) throws -> AccessList {
        try AccessList(rlp: Item.list(accounts).rlp, gasLimit: 11_999, transactionCount: 2)
    }
}

/// RLP as a test writes it.
private enum Item: ExpressibleByArrayLiteral, ExpressibleByIntegerLiteral, ExpressibleByStringLiteral {
    case bytes([UInt8])
    case list([Item])

    init(arrayLiteral elements: Item...) { self = .list(elements) }
    init(integerLiteral value: UInt8) { self = .bytes(value == 0 ? [] : [value]) }
    init(stringLiteral value: String) { self = .bytes(Array(value.utf8)) }

    static func account(
        _ address: Address, writes: Item = [], reads: Item = [], balances: Item = [], nonces: Item = [],
        codes: Item = []
    ) -> Item {
        [.bytes(address.bytes), writes, reads, balances, nonces, codes]
    }

    var rlp: [UInt8] {
        var writer = RLPWriter()
        write(to: &writer)
        return writer.bytes
    }

    private func write(to writer: inout RLPWriter) {
        switch self {
        case .bytes(let bytes): writer.write(bytes)
        case .list(let items): writer.list { list in for item in items { item.write(to: &list) } }
        }
    }
}
