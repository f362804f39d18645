import StarlingBlocks
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives

/// Builds the subscription notifications for a range of blocks.
struct ChainNews: Sendable {
    /// Maximum number of blocks per call of `read`.
    private static let maxBlocks = 64
    /// The size of the results, in bytes, after which `read` starts no further block.
    private static let maxBytes = 1 << 20
    /// The retry delay for a block whose receipts are missing.
    private static let pause = Duration.seconds(1)
    /// When to check again whether a rewind has finished.
    private static let rewindPause: Duration = .milliseconds(10)

    private let chain: ChainReader
    /// The topics that haven't failed.
    private var topics: [String: Topic]
    private var results: [String: [[UInt8]]] = [:]
    private var failures: [String: String] = [:]
    private var bytes = 0

    /// Returns the notifications for the blocks after `trail`. It may block.
    ///
    /// - Parameter topics: the topics by subscription ID. They must all belong to the same feed.
    static func read(
        after start: ChainTrail, for topics: [String: Topic], _ chain: ChainReader, _ rewinds: RewindLog?
    ) throws(RPCError) -> News {
        var (trail, news) = (start, ChainNews(chain: chain, topics: topics))
        for _ in 0..<maxBlocks where news.bytes < maxBytes {
            var next = trail
            let move: ChainTrail.Move = try chain.load { () throws(StorageError) in
                // A development chain has no limit, because one call can mine any number of blocks.
                if rewinds == nil, next == start, let gap = try next.catchUp(chain.store) { return gap }
                return try next.move(chain.store, rewinds)
            }
            switch move {
            case .gap(let reason):
                news.fail(Array(topics.keys), reason)
                return news.batch(upTo: next, again: .zero)
            case .lostLogs: news.fail(Array(news.topics.compactMapValues(\.filter).keys), ChainTrail.lostLogsReason)
            case .atHead: return news.batch(upTo: next, again: nil)
            case .blocked: return news.batch(upTo: next, again: rewindPause)
            case .removed(let block):
                for (id, filter) in news.topics.compactMapValues(\.filter) {
                    news.add(block.texts(matching: filter), to: id)
                }
            case .step(let step):
                guard try news.add(step) else { return news.batch(upTo: trail, again: pause) }
            }
            trail = next
        }
        return news.batch(upTo: trail, again: .zero)
    }

    private init(chain: ChainReader, topics: [String: Topic]) { (self.chain, self.topics) = (chain, topics) }

    private func batch(upTo trail: ChainTrail, again: Duration?) -> News {
        News(place: .block(trail), results: results, failures: failures, again: again)
    }

    private mutating func fail(_ ids: [String], _ reason: String) {
        for id in ids where topics.removeValue(forKey: id) != nil { failures[id] = reason }
    }

    /// Adds a block's notifications. Returns false if its receipts are missing, and still worth waiting for.
    private mutating func add(_ step: ChainTrail.Step) throws(RPCError) -> Bool {
        let header = step.header
        if case .joined = step {
            let heads = topics.filter { $0.value.key.subject == .newHeads }
            let text = heads.isEmpty ? [] : JSON.header(header).encoded
            for id in heads.keys { add([text], to: id) }
        }
        let filters = topics.compactMapValues(\.filter).filter { $0.value.concerns(header) }
        let receivers = receivers(of: step)
        guard !filters.isEmpty || !receivers.isEmpty else { return true }
        guard var block = try BlockResults(step, chain) else {
            guard let failure = try BlockResults.failure(of: header, chain) else { return false }
            fail(Array(filters.keys) + receivers.keys, failure)
            return true
        }
        for (id, filter) in filters { add(block.texts(matching: filter), to: id) }
        for (id, hashes) in receivers {
            if let receipts = block.text(of: hashes, config: chain.config) { add([receipts], to: id) }
        }
        return true
    }

    /// Returns the transaction hash filter of each `transactionReceipts` topic, if the block is new and isn't empty.
    private func receivers(of step: ChainTrail.Step) -> [String: Set<Hash32>] {
        guard case .joined(let header) = step, header.transactionsRoot != .emptyTrieRoot else { return [:] }
        return topics.compactMapValues { topic in
            if case .transactionReceipts(let hashes) = topic.key.subject { hashes } else { nil }
        }
    }

    private mutating func add(_ texts: [[UInt8]], to id: String) {
        guard !texts.isEmpty else { return }
        results[id, default: []] += texts
        bytes += texts.reduce(0) { $0 + $1.count }
    }
}
