import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRocksStore
import StarlingSansIO
import StarlingStorage
import StarlingTestChains

/// Blocks of 60 million gas, a third of it for transfers and the rest for those of a token, imported into RocksDB on one core.
enum BlockImport {
    private static let gasLimit: UInt64 = 60_000_000
    private static let token = Address(lastBytesOf: UInt256(0x70ce).bigEndian)
    private static let blockCount = 5

    static func figures() throws -> [Figure] {
        let genesis = genesis()
        let blocks = try blocks(genesis)
        let now = Instant(unixSeconds: 1_800_000_000)
        var known = ImportKnowledge()
        for transaction in blocks.flatMap(\.transactions) { known.senders[transaction.hash] = try transaction.sender() }
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("starling-bench-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var (recovering, knowing) = (Timing(), Timing())
        for round in 0..<3 {
            for isKnown in [false, true] {
                let store = try RocksStore.open(
                    path: "\(folder)/\(round)\(isKnown)", columns: ChainStore.columns + [.consensus])
                let chain = ChainStore(store)
                try GenesisState.commit(genesis, into: chain)
                guard let rules = CliqueRules(chainConfig: genesis.config) else {
                    throw BenchFailure.unexpected("a devnet without Clique")
                }
                let importer = ChainImporter(
                    chain: chain, config: genesis.config, rules: rules, executor: EVMExecutor())
                for block in blocks {
                    let start = Clock.process
                    let outcome = importer.importBlocks([block], known: isKnown ? known : ImportKnowledge(), now: now)
                    let taken = Clock.process - start
                    if let failure = outcome.failure { throw BenchFailure.unexpected("a refused block: \(failure)") }
                    if isKnown { knowing.samples.append(taken) } else { recovering.samples.append(taken) }
                }
            }
        }
        let name = "block of 60 million gas imported into RocksDB"
        return [
            Figure(EVMFigures.group, name, recovering, unit: "ms", goal: .atMost(300)),
            Figure(EVMFigures.group, "\(name), senders known", knowing, unit: "ms"),
        ]
    }

    /// A devnet whose accounts have tokens.
    private static func genesis() -> Genesis {
        var genesis = Genesis.devnet()
        genesis.gasLimit = gasLimit
        let balances = (0..<DevAccounts.count).map { index in
            (
                Keccak256.hash(
                    UInt256(1).bigEndian.bytes + [UInt8](repeating: 0, count: 12) + DevAccounts.address(index).bytes),
                (UInt256(1) << 100).bigEndian
            )
        }
        let contract = GenesisAccount(
            balance: .zero, nonce: 1, code: TokenCode.bytes, storage: Dictionary(uniqueKeysWithValues: balances))
        genesis.setAlloc(genesis.alloc + [GenesisAllocation(address: token, account: contract)])
        return genesis
    }

    private static func blocks(_ genesis: Genesis) throws -> [Block] {
        let chain = ChainStore(MemoryStore())
        try GenesisState.commit(genesis, into: chain)
        guard let rules = CliqueRules(chainConfig: genesis.config) else {
            throw BenchFailure.unexpected("a devnet without Clique")
        }
        let importer = ChainImporter(chain: chain, config: genesis.config, rules: rules, executor: EVMExecutor())
        let builder = BlockBuilder(chain: chain, config: genesis.config, executor: EVMExecutor())
        var random = NodeRandom(seed: 61)
        var nonces = [UInt64](repeating: 0, count: DevAccounts.count)
        var blocks: [Block] = []
        for number in 0..<blockCount {
            let now = Instant(unixSeconds: 1_700_000_000 + UInt64(number) * 60)
            guard let head = try chain.head(),
                let plan = try rules.plan(
                    after: head, chain: chain, signer: DevAccounts.signer(0), vanity: [], now: now, random: &random)
            else { throw BenchFailure.unexpected("a signer who may not sign") }
            let transactions = transactions(genesis, nonces, &random)
            let built = try builder.build(
                on: head, transactions: transactions, plan: plan, key: DevAccounts.signerKey(0))
            let block = built.block
            guard block.header.gasUsed > gasLimit * 9 / 10 else {
                let why = built.skipped.first.map { ": \($0.error)" } ?? ""
                throw BenchFailure.unexpected("a block of \(block.header.gasUsed) gas\(why)")
            }
            let outcome = importer.importBlocks([block], now: now + .seconds(60))
            if let failure = outcome.failure { throw BenchFailure.unexpected("a refused block: \(failure)") }
            blocks.append(block)
            // More were offered than have room.
            let included = Set(block.transactions.map(\.hash))
            for (index, transaction) in transactions.enumerated() where included.contains(transaction.transaction.hash)
            {
                nonces[index % DevAccounts.count] += 1
            }
        }
        return blocks
    }

    /// To accounts that mostly are new, as on public networks.
    private static func transactions(
        _ genesis: Genesis, _ nonces: [UInt64], _ random: inout NodeRandom
    ) -> [RecoveredTransaction] {
        (0..<1_730).map { index in
            let sender = index % DevAccounts.count
            let recipient = Address(lastBytesOf: UInt256(random.next() >> 44).bigEndian)
            let isTransfer = index % 9 < 5
            let call =
                [0xa9, 0x05, 0x9c, 0xbb] + [UInt8](repeating: 0, count: 12) + recipient.bytes
                + UInt256(1).bigEndian.bytes
            let transaction = DynamicFeeTransaction(
                chainID: genesis.config.chainID, nonce: nonces[sender] + UInt64(index / DevAccounts.count),
                maxPriorityFeePerGas: 1_000_000_000,
                maxFeePerGas: 100_000_000_000, gasLimit: isTransfer ? 21_000 : 60_000,
                to: isTransfer ? recipient : token,
                value: isTransfer ? 1 : 0, data: isTransfer ? [] : call
            ).signed(by: DevAccounts.key(sender))
            return RecoveredTransaction(transaction, sender: DevAccounts.address(sender))
        }
    }
}
