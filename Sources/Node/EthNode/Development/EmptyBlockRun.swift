import Chain
import Consensus
import EthCrypto
import Execution
import KeyValue
import Primitives
import Storage

/// Mines consecutive empty blocks on a development chain, with one trie update for all of them.
///
/// Every block makes its system calls, which record block hashes (EIP-2935) and timestamps (EIP-4788). Hashing and storing those writes
/// costs several times more than the rest of an empty block, so they are committed together with the last block. The earlier blocks keep
/// the state root from before the run. The state after the last block is the same as if each had been committed separately.
struct EmptyBlockRun {
    private let start: ChainHead
    private let store: ChainStore
    private let config: ChainConfig
    private let executor: any BlockExecutor

    /// - Parameter head: an empty block, whose gas limit and coinbase the new blocks inherit.
    init(on head: ChainHead, importer: ChainImporter) throws(ExecutionError) {
        guard let executor = importer.executor else { throw .notExecuting }
        guard head.header.transactionsRoot == .emptyTrieRoot else { throw .refused("the head isn't an empty block") }
        (start, store, config, self.executor) = (head, importer.chain, importer.config, executor)
    }

    /// - Parameter interval: the seconds between two blocks.
    func mine(_ count: UInt64, interval: UInt64) throws(ExecutionError) {
        var state: WorldState = try WorldState(after: start.hash, in: store)
        let unchanged: StateDiff = try state.commit()
        let body: BlockBody = BlockBody(transactions: [], withdrawals: start.header.withdrawalsRoot.map { _ in [] })
        var parent: ChainHead = start
        for index in 0..<count {
            var header: Header = try header(after: parent, interval: interval)
            let outcome: ExecutionOutcome = try executor.execute(
                [], on: &state, in: BlockContext(header, author: header.beneficiary), config: config)
            let isLast: Bool = index == count - 1
            let diff: StateDiff = isLast ? try state.commit() : unchanged
            header.stateRoot = diff.root
            header.requestsHash = outcome.requests.map(ExecutionRequests.hash)
            header.blockAccessListHash = outcome.accessList.map { Keccak256.hash($0) }
            let block: Block = Block(header: header, body: body)
            try write(block, diff, accessList: outcome.accessList, durable: isLast)
            parent = ChainHead(hash: block.hash, header: header, totalDifficulty: start.totalDifficulty)
        }
    }

    private func header(after parent: ChainHead, interval: UInt64) throws(ExecutionError) -> Header {
        var header: Header = parent.header
        (header.parentHash, header.mixHash) = (parent.hash, parent.hash)
        (header.number, header.timestamp) = (parent.number + 1, parent.timestamp + interval)
        let fork: Fork = config.fork(number: header.number, time: header.timestamp)
        // Another fork may have other header fields. Development chains don't schedule any.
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
        var batch: WriteBatch = WriteBatch()
        batch.put(block: block, receipts: [], totalDifficulty: start.totalDifficulty)
        if let accessList { batch.put(accessList: accessList, number: block.number, hash: block.hash) }
        batch.putCanonical(block)
        batch.putHead(block.hash)
        batch.put(.finalized, block.hash)
        let id: BlockID = BlockID(number: block.number, hash: block.hash)
        do throws(StateError) {
            try store.put(diff, after: id, parent: block.header.parentHash, isHead: true, into: &batch)
        } catch {
            throw ExecutionError(error)
        }
        do throws(StorageError) { try store.store.write(batch, durable: durable) } catch { throw .storage(error) }
    }
}
