import StarlingBlocks
import StarlingEthNode
import StarlingExecution
package import StarlingHTTP
import StarlingJSONRPC
import StarlingPrimitives
import Synchronization

/// Notifies subscribers of changes in the chain and the transaction pool.
///
/// It never blocks the node. When the node signals a change, the new blocks are read from the database on a worker
/// thread. Each notification is encoded once per `Topic`.
package final class Subscriptions: SubscriptionSource {
    private struct State {
        var book = SubscriptionBook()
        /// The position of each feed that has subscribers.
        var places: [Subject.Feed: Place] = [:]
        var tasks: [Task<Void, Never>] = []
        /// The task that follows the pool while it has subscribers.
        var polling: Task<Void, Never>?
        var isStopped = false

        /// Returns a feed's position and topics. If it has no topics, forgets the position and returns nil.
        mutating func pending(_ feed: Subject.Feed) -> (place: Place, topics: [String: Topic])? {
            let topics = book.topics(of: feed)
            guard topics.isEmpty else { return places[feed].map { ($0, topics) } }
            places[feed] = nil
            return nil
        }
    }

    /// The minimum interval between reads of the pool, so that a busy node notifies in batches.
    private static let poolInterval = Duration.milliseconds(5)
    /// The retry delay after a feed couldn't be read.
    private static let pause = Duration.seconds(1)

    private let node: any NodeAccess
    private let chain: ChainReader
    private let threads: CallThreads
    private let state = Mutex(State())
    /// Wakes the task that reads the chain. Signals are coalesced.
    private let (signals, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(_ node: any NodeAccess, _ chain: ChainReader, _ workers: Workers) {
        (self.node, self.chain, threads) = (node, chain, workers[.events])
    }

    // MARK: Subscribers

    /// Registers a subscription, and returns its ID. It stays inactive until `begin`.
    ///
    /// - Parameters:
    ///   - bytes: the size of the request.
    ///   - member: the connection's ID.
    func reserve(_ subject: Subject, _ filter: LogFilter?, bytes: Int, for member: UInt64) async throws(RPCError)
        -> String
    {
        let feed = subject.feed
        let place = try await place(of: feed)
        return try state.withLock { (state) throws(RPCError) in
            guard !state.isStopped else { throw .stopping }
            let id = try state.book.reserve(
                subject, filter, bytes: subject.isFiltered ? bytes : 0, for: member, SubscriptionID.random)
            if state.places[feed] == nil { state.places[feed] = place }
            if state.tasks.isEmpty {
                state.tasks = [Task { await self.listen() }, Task { await self.tellOfChain() }]
            }
            if feed == .transactions, state.polling == nil { state.polling = Task { await self.tellOfPool() } }
            return id
        }
    }

    /// Activates subscriptions, once the client has been sent their IDs.
    package func begin(_ ids: [String], _ subscriber: Subscriber) {
        guard !ids.isEmpty else { return }
        state.withLock { state in
            for id in ids { state.book.begin(id, subscriber) }
        }
        // The chain may have changed since `reserve`.
        signal.yield()
    }

    /// - Returns: whether there was such a subscription.
    func end(_ id: String, of member: UInt64) -> Bool { state.withLock { $0.book.end(id, of: member) } }

    /// Removes all subscriptions of a closed connection.
    package func leave(_ member: UInt64) { state.withLock { $0.book.leave(member) } }

    package func stop() {
        let tasks = state.withLock { state in
            state.isStopped = true
            defer { (state.tasks, state.polling) = ([], nil) }
            return state.tasks + [state.polling].compactMap { $0 }
        }
        for task in tasks { task.cancel() }
        signal.finish()
    }

    // MARK: The node

    /// Returns the current end of a feed, where a new subscription or filter starts.
    func place(of feed: Subject.Feed) async throws(RPCError) -> Place {
        switch feed {
        case .heads, .logs:
            let (chain, rewinds): (ChainReader, RewindLog?) = (chain, node.development?.rewinds)
            return try await threads.run(for: Caller()) { (_) throws(RPCError) in
                .block(try ChainTrail(atHeadOf: chain, rewinds))
            }
        case .transactions: return .transaction(await node.readyTransactions(after: nil).count)
        case .sync: return .sync(isSyncing: try await node.snapshot().chain?.status.sync != nil)
        }
    }

    private func listen() async {
        await node.followChain { signal.yield() }
    }

    private func tellOfChain() async {
        for await _ in signals {
            for feed in [Subject.Feed.heads, .logs, .sync] {
                guard let delay = await tellAll(feed) else { continue }
                // Wait in a separate task, so that the other feeds aren't delayed.
                Task {
                    try? await Task.sleep(for: delay)
                    signal.yield()
                }
            }
        }
    }

    private func tellOfPool() async {
        while isFollowingPool() {
            try? await Task.sleep(for: await tellAll(.transactions) ?? Self.poolInterval)
            guard case .transaction(let count)? = state.withLock({ $0.places[.transactions] }) else { continue }
            await node.awaitReadyTransactions(after: count)
        }
    }

    private func isFollowingPool() -> Bool {
        state.withLock { state in
            guard !state.isStopped, state.book.hasTopics(of: .transactions) else {
                state.polling = nil
                state.places[.transactions] = nil
                return false
            }
            return true
        }
    }

    /// Sends all outstanding notifications of a feed.
    ///
    /// - Returns: the delay until the feed should be read again; nil to wait for the next change.
    private func tellAll(_ feed: Subject.Feed) async -> Duration? {
        while !Task.isCancelled, let (place, topics) = state.withLock({ $0.pending(feed) }) {
            do throws(RPCError) {
                let news = try await news(after: place, for: topics)
                state.withLock { state in
                    // Keep the stored position if it was reset in the meantime, after all subscribers had left.
                    if state.places[feed] == place { state.places[feed] = news.place }
                }
                let bytes = news.results.values.joined().reduce(0) { $0 + Notices.envelopeBytes + $1.count }
                for (id, results) in news.results { tell(Notices(results, for: id, burstBytes: bytes), to: id) }
                for (id, reason) in news.failures { disconnectSubscribers(of: id, reason) }
                guard news.again == .zero else { return news.again }
            } catch {
                return Self.pause
            }
        }
        return nil
    }

    private func tell(_ notices: Notices, to id: String) {
        let subscribers = state.withLock { $0.book.topics[id].map { Array($0.subscribers.values) } ?? [] }
        for subscriber in subscribers { subscriber.deliver(notices) }
    }

    /// The protocol can't end a single subscription, or report a gap in it.
    private func disconnectSubscribers(of id: String, _ reason: String) {
        let subscribers: [Subscriber] = state.withLock { state in
            let all: [Subscriber] = state.book.topics[id].map { Array($0.subscribers.values) } ?? []
            for subscriber in all { _ = state.book.end(id, of: subscriber.id) }
            return all
        }
        for subscriber in subscribers { subscriber.end(.missedNotifications(reason)) }
    }

    private func news(after place: Place, for topics: [String: Topic]) async throws(RPCError) -> News {
        switch place {
        case .block(let trail):
            let (chain, rewinds): (ChainReader, RewindLog?) = (chain, node.development?.rewinds)
            return try await threads.run(for: Caller()) { (_) throws(RPCError) in
                try ChainNews.read(after: trail, for: topics, chain, rewinds)
            }
        case .transaction(let count): return try await poolNews(after: count, for: topics)
        case .sync(let wasSyncing):
            let sync = try await node.snapshot().chain?.status.sync
            var news = News(place: .sync(isSyncing: sync != nil))
            guard wasSyncing != (sync != nil) else { return news }
            news.results = topics.mapValues { _ in [JSON.syncing(sync).encoded] }
            return news
        }
    }

    private func poolNews(after count: UInt64, for topics: [String: Topic]) async throws(RPCError) -> News {
        let ready = await node.readyTransactions(after: count)
        var news = News(place: .transaction(ready.count))
        guard !ready.hashes.isEmpty else { return news }
        guard ready.isComplete(after: count) else {
            news.failures = topics.mapValues { _ in "too many new transactions" }
            return news
        }
        for (id, topic) in topics where topic.key.subject == .newPendingTransactions(isFull: false) {
            news.results[id] = ready.hashes.map { JSON.data($0).encoded }
        }
        let full = topics.filter { $0.value.key.subject == .newPendingTransactions(isFull: true) }.keys
        guard !full.isEmpty else { return news }
        let texts = try await wholeTransactions(ready.hashes)
        for id in full { news.results[id] = texts }
        return news
    }

    /// Returns the JSON text of those transactions that are still in the pool.
    ///
    /// On a development chain it includes mined ones, because automine removes them from the pool immediately.
    func wholeTransactions(_ hashes: [Hash32]) async throws(RPCError) -> [[UInt8]] {
        let (transactions, chain) = (await node.pooledTransactions(hashes), chain)
        let pooled = Set(transactions.map(\.transaction.hash))
        let mined = node.development == nil ? [] : hashes.filter { !pooled.contains($0) }
        return try await threads.run(for: Caller()) { (_) throws(RPCError) in
            var texts: [[UInt8]] = []
            for hash in mined {
                guard let found: MinedTransaction = try chain.minedTransaction(hash, isUnmined: true) else { continue }
                let sender: Address? = chain.sender(of: found)
                texts.append(JSONWriter.text { $0.transaction(found.transaction, in: nil, sender: sender) })
            }
            for pooled in transactions {
                texts.append(JSONWriter.text { $0.transaction(pooled.transaction, in: nil, sender: pooled.sender) })
            }
            return texts
        }
    }
}

extension RPCContext {
    package var subscriptions: Subscriptions { shared.object { Subscriptions(node, chain, workers) } }
}
