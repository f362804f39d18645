import StarlingBlocks
import StarlingConsensusAPI
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// A call of Besu's `qbft_getSignerMetrics`, which counts each validator's proposals in a range of blocks.
struct SignerMetrics: Sendable {
    private static let defaultBlocks: UInt64 = 100
    /// The headers are read on a worker thread that the consensus needs too.
    private static let maxBlocks: UInt64 = 10_000

    private let blocks: Range<UInt64>

    init(_ call: ConsensusCall, head: UInt64) throws(ConsensusCallError) {
        let first =
            call.arguments[0] == .null ? head - min(head, Self.defaultBlocks) : try call.blockNumber(0, head: head)
        let end = min(head, try call.blockNumber(1, head: head))
        guard first < end, end - first <= Self.maxBlocks else {
            throw .argument(0, "a block 1 to \(Self.maxBlocks) blocks before the end of the range, block \(end)")
        }
        blocks = first..<end
    }

    func answer(from chain: ChainStore) -> Result<ConsensusValue, ConsensusCallError> {
        do { return .success(try read(chain)) } catch { return .failure(.failed("\(error)")) }
    }

    /// Returns an entry for each proposer, and for each validator at the end of the range, in ascending order.
    private func read(_ chain: ChainStore) throws(StorageError) -> ConsensusValue {
        var counts: [Address: (proposed: UInt64, last: UInt64)] = [:]
        for validator in try chain.header(number: blocks.upperBound)?.bft?.validators ?? [] {
            counts[validator] = (0, 0)
        }
        // The genesis block has no proposer.
        for number in blocks where number > 0 {
            guard let proposer = try chain.header(number: number)?.beneficiary else { continue }
            counts[proposer] = ((counts[proposer]?.proposed ?? 0) + 1, number)
        }
        let entries: [ConsensusValue] = counts.sorted { $0.key < $1.key }.map {
            [
                "address": .data($0.key), "proposedBlockCount": .quantity($0.value.proposed),
                "lastProposedBlockNumber": .quantity($0.value.last),
            ]
        }
        return .list(entries)
    }
}
