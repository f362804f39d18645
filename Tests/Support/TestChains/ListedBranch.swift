package import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

/// Blocks with access lists (EIP-7928) that change accounts at random. The state roots are computed anew from all accounts for each
/// block, and not from the lists.
package struct ListedBranch {
    /// A block with its access list.
    package struct Listed {
        package let block: Block
        package let list: [UInt8]

        package init(block: Block, list: [UInt8]) { (self.block, self.list) = (block, list) }
    }

    private struct Contents {
        var account = Account()
        var code: [UInt8] = []
        var slots: [Hash32: UInt256] = [:]
    }

    /// The genesis block of all branches. The state is empty.
    package static let genesis: Genesis = {
        var genesis = Genesis.devnet(chainID: 4242)
        genesis.config.clique = nil
        for path in [\ChainConfig.shanghaiTime, \.cancunTime, \.pragueTime, \.osakaTime, \.amsterdamTime] {
            genesis.config[keyPath: path] = 0
        }
        genesis.extraData = []
        genesis.difficulty = .zero
        genesis.setAlloc([])
        return genesis
    }()

    /// The last block.
    package private(set) var head: Header
    private var accounts: [Address: Contents] = [:]
    private var random: NodeRandom

    /// A branch without blocks after the genesis block.
    package init(seed: UInt64) throws {
        head = try GenesisState.block(of: Self.genesis).header
        random = NodeRandom(seed: seed)
    }

    /// Another branch that begins here.
    package func other(seed: UInt64) -> ListedBranch {
        var other = self
        other.random = NodeRandom(seed: seed)
        return other
    }

    /// Adds blocks, and returns them.
    package mutating func grow(_ count: Int) throws -> [Listed] { try (0..<count).map { _ in try next() } }

    private mutating func next() throws -> Listed {
        let changes = Set(
            (0..<Int.random(in: 0..<6, using: &random)).map { _ in
                Address([UInt8](repeating: UInt8.random(in: 1..<30, using: &random), count: 20)) ?? .zero
            }
        ).sorted().map { change(of: $0) }
        let list = Self.list(changes)
        var header = Header()
        header.parentHash = head.hash
        header.number = head.number + 1
        header.timestamp = head.timestamp + 12
        header.gasLimit = head.gasLimit
        header.baseFeePerGas = GasRules.nextBaseFee(parent: head, config: Self.genesis.config)
        header.withdrawalsRoot = .emptyTrieRoot
        (header.blobGasUsed, header.excessBlobGas, header.parentBeaconBlockRoot) = (0, 0, .zero)
        header.requestsHash = .emptyRequestsHash
        header.slotNumber = header.number
        header.blockAccessListHash = Keccak256.hash(list)
        header.stateRoot = try root()
        header.extraData = random.bytes(8)
        head = header
        return Listed(block: Block(header: header, body: BlockBody(withdrawals: [])), list: list)
    }

    private mutating func change(of address: Address) -> AccountChange {
        var contents = accounts[address] ?? Contents()
        var change = AccountChange(address)
        if Bool.random(using: &random) {
            change.balance = UInt256(UInt64.random(in: 0..<4, using: &random))
            contents.account.balance = change.balance ?? .zero
        }
        if Bool.random(using: &random) {
            // Accounts with a nonce never become empty, so that only they have storage and code.
            contents.account.nonce += 1
            change.nonce = contents.account.nonce
        }
        if contents.account.nonce > 0 {
            for _ in 0..<Int.random(in: 0..<4, using: &random) {
                let slot = UInt256(UInt64.random(in: 0..<9, using: &random)).bigEndian
                let value = UInt256(UInt64.random(in: 0..<3, using: &random))
                (change.slots[slot], contents.slots[slot]) = (value, value)
            }
            if Int.random(in: 0..<5, using: &random) == 0 {
                contents.code = random.bytes(Int.random(in: 0..<40, using: &random))
                change.code = contents.code
            }
        }
        accounts[address] = contents.account.nonce == 0 && contents.account.balance.isZero ? nil : contents
        return change
    }

    private func root() throws -> Hash32 {
        var state = WorldState()
        for (address, contents) in accounts {
            try state.setAccount(contents.account, at: address)
            try state.setCode(contents.code, of: address)
            for (slot, value) in contents.slots { try state.setSlot(slot, of: address, to: value) }
        }
        return try state.root()
    }

    /// All changes come from the first transaction.
    private static func list(_ changes: [AccountChange]) -> [UInt8] {
        func one(_ list: inout RLPWriter, _ write: ((inout RLPWriter) -> Void)?) {
            list.list { changes in
                guard let write else { return }
                changes.list { change in
                    change.write(UInt32(0))
                    write(&change)
                }
            }
        }
        var writer = RLPWriter()
        writer.list { list in
            for change in changes {
                list.list { fields in
                    fields.write(change.address)
                    fields.list { slots in
                        for (slot, value) in change.slots.sorted(by: { $0.key < $1.key }) {
                            slots.list { entry in
                                entry.write(UInt256(bigEndian: slot))
                                one(&entry) { $0.write(value) }
                            }
                        }
                    }
                    fields.writeEmptyList()
                    one(&fields, change.balance.map { balance in { $0.write(balance) } })
                    one(&fields, change.nonce.map { nonce in { $0.write(nonce) } })
                    one(&fields, change.code.map { code in { $0.write(code) } })
                }
            }
        }
        return writer.bytes
    }
}
