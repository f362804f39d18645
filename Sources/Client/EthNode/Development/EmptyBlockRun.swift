import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// Mines consecutive empty blocks on a development chain, with one trie update for all of them.
///
/// Most of the cost of an empty block is in its system calls and in hashing their writes. A run therefore executes its first blocks
/// only until the request queues (EIP-7002, EIP-7251) have drained, and then its last block. For the blocks in between, it writes the
/// block hashes (EIP-2935) and the beacon roots (EIP-4788) directly.
///
/// All writes are committed with the last block. The earlier blocks keep the state root from before the run.
struct EmptyBlockRun {
    /// The length of the ring buffers of EIP-2935 and EIP-4788.
    private static let historyWindow: UInt64 = 8191

    private let start: ChainHead
    private let store: ChainStore
    private let config: ChainConfig
    private let executor: any BlockExecutor
    private let isFinalAtOnce: Bool

    /// - Parameter head: an empty block, whose gas limit and coinbase the new blocks inherit.
    init(on head: ChainHead, importer: ChainImporter) throws(ExecutionError) {
        guard let executor = importer.executor else { throw .notExecuting }
        guard head.header.transactionsRoot == .emptyTrieRoot else { throw .refused("the head isn't an empty block") }
        (start, store, config, self.executor) = (head, importer.chain, importer.config, executor)
        isFinalAtOnce = importer.rules.isFinalAtOnce
    }

    /// - Parameter interval: the seconds between two blocks.
    func mine(_ count: UInt64, interval: UInt64) throws(ExecutionError) {
        var state = try WorldState(after: start.hash, in: store)
        let unchanged = try state.commit()
        let body = BlockBody(transactions: [], withdrawals: start.header.withdrawalsRoot.map { _ in [] })
        var parent = start
        var outcome = ExecutionOutcome()
        var isIdle = false
        var keeping: [Address] = []
        var skipped: [Address: [Hash32: UInt256]] = [:]
        for index in 0..<count {
            var header = try header(after: parent, interval: interval)
            let isLast = index == count - 1
            let entries = Self.entries(of: header)
            if isLast {
                try state.amend(keeping.map { AccountChange($0, slots: skipped[$0] ?? [:]) })
            }
            if isLast || !isIdle {
                (outcome, isIdle) = try execute(header, on: &state)
                header.requestsHash = outcome.requests.map(ExecutionRequests.hash)
                header.blockAccessListHash = outcome.accessList.map { Keccak256.hash($0) }
                // A contract keeps no entries before its fork, or if the user has replaced it.
                keeping = [SystemContracts.blockHashes, SystemContracts.beaconRoots]
                for entry in entries where try state.slot(entry.slot, of: entry.contract) != entry.value {
                    keeping.removeAll { $0 == entry.contract }
                }
            } else {
                for entry in entries where keeping.contains(entry.contract) {
                    skipped[entry.contract, default: [:]][entry.slot] = entry.value
                }
            }
            let diff = isLast ? try state.commit() : unchanged
            header.stateRoot = diff.root
            let block = Block(header: header, body: body)
            try write(block, diff, accessList: outcome.accessList, durable: isLast)
            parent = ChainHead(hash: block.hash, header: header, totalDifficulty: start.totalDifficulty)
        }
    }

    /// The ring buffer entries that a block's system calls write.
    private static func entries(of header: Header) -> [(contract: Address, slot: Hash32, value: UInt256)] {
        func slot(_ position: UInt64, offset: UInt64 = 0) -> Hash32 {
            UInt256(position % historyWindow + offset).bigEndian
        }
        let root = UInt256(bigEndian: header.parentBeaconBlockRoot ?? .zero)
        return [
            (SystemContracts.blockHashes, slot(header.number - 1), UInt256(bigEndian: header.parentHash)),
            (SystemContracts.beaconRoots, slot(header.timestamp), UInt256(header.timestamp)),
            (SystemContracts.beaconRoots, slot(header.timestamp, offset: historyWindow), root),
        ]
    }

    /// Runs a block's system calls. `isIdle` is true if the end-of-block calls had no effect, so that later blocks can
    /// skip them.
    private func execute(
        _ header: Header, on state: inout WorldState
    ) throws(ExecutionError) -> (outcome: ExecutionOutcome, isIdle: Bool) {
        let context = BlockContext(header, author: header.beneficiary)
        var outcome = ExecutionOutcome()
        try executor.begin(on: &state, in: context, config: config)
        let root = try state.root()
        try executor.end(&outcome, withdrawals: [], on: &state, in: context, config: config)
        // An access list (EIP-7928) differs from block to block.
        return (outcome, try state.root() == root && outcome.requests?.isEmpty != false && outcome.accessList == nil)
    }

    private func header(after parent: ChainHead, interval: UInt64) throws(ExecutionError) -> Header {
        var header = parent.header
        (header.parentHash, header.mixHash) = (parent.hash, parent.hash)
        (header.number, header.timestamp) = (parent.number + 1, parent.timestamp + interval)
        let fork = config.fork(number: header.number, time: header.timestamp)
        // Another fork may have other header fields. The caller mines the blocks around a fork one by one.
        guard fork == config.fork(number: start.number, time: start.timestamp) else { throw .unsupportedFork(fork) }
        header.baseFeePerGas = ChosenLimits().baseFee(after: parent.header, config: config)
        if header.excessBlobGas != nil {
            header.excessBlobGas =
                BlobGas.nextExcess(parent: parent.header, time: header.timestamp, config: config) ?? 0
        }
        return header
    }

    /// Stores a block as the new head, in one atomic batch.
    private func write(_ block: Block, _ diff: StateDiff, accessList: [UInt8]?, durable: Bool) throws(ExecutionError) {
        var batch = WriteBatch()
        batch.put(block: block, receipts: [], totalDifficulty: start.totalDifficulty)
        if let accessList { batch.put(accessList: accessList, number: block.number, hash: block.hash) }
        batch.putCanonical(block)
        batch.putHead(block.hash)
        if isFinalAtOnce { batch.put(.finalized, block.hash) }
        let id = BlockID(number: block.number, hash: block.hash)
        do throws(StateError) {
            try store.put(diff, after: id, parent: block.header.parentHash, isHead: true, into: &batch)
        } catch {
            throw ExecutionError(error)
        }
        do throws(StorageError) { try store.store.write(batch, durable: durable) } catch { throw .storage(error) }
    }
}
