import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingGossip
import StarlingSansIO
import StarlingSync

extension ChainQuery {
    func perform(
        _ pool: TransactionPool, _ slow: SlowTransactions, _ signing: inout SigningGate, _ node: inout ChainContext
    ) {
        switch self {
        case .fetch(let hash, let peer, let author, let replies):
            node.withBranches { $0.fetch(hash, from: peer, namedBy: author, replies: replies, &$1) }
        case .cancelFetch(let hash): node.withBranches { $0.cancelFetch(hash, &$1) }
        case .transactions:
            let takesBlobs = node.configuration.buildsWithBlobs
            var candidates = pool.candidates(after: node.head).filter { takesBlobs || $0.transaction.type != .blob }
            slow.removePostponed(from: &candidates, now: node.now)
            node.notifyConsensus(.listed(candidates), pool)
        case .ownSignature(let header):
            signing.inspect(votedOn: header, now: node.now, unixTime: node.unixTime.unixSeconds)
        }
    }
}

extension BranchExchange.Event {
    func perform(_ downloads: inout Downloads, _ pool: TransactionPool, _ node: inout ChainContext) {
        switch self {
        case .needsDownloader: node.withBranches { $0.download(with: &downloads, &$1) }
        case .fetched(let hash, let isStored): node.notifyConsensus(.fetched(hash, isStored: isStored), pool)
        }
    }
}
