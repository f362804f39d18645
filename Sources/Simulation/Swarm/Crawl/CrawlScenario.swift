public import Primitives

/// A network of discv5 nodes, and a crawl of it that begins with one of them.
///
/// The nodes run the real code of discv5 with real encryption, and the crawler is that of `starling discv5 crawl`. Tables are
/// complete at the beginning; what nodes send to each other isn't simulated.
public struct CrawlScenario: Sendable {
    /// The number of nodes.
    public var nodes = 50_000
    /// The seed of all randomness.
    public var seed: UInt64 = 1
    /// The share of dead nodes, which the others still have in their tables.
    public var deadShare = 0.05
    /// The share of datagrams that are lost.
    public var loss = 0.0

    /// 50,000 nodes, of which one in twenty is dead.
    public init() {}

    /// Crawls the network, on all cores. The same scenario has the same result on any number of them.
    ///
    /// - Parameter progress: called after each virtual second, with the result so far.
    public func run(progress: (CrawlResult) -> Void = { _ in }) -> CrawlResult {
        var crawl = SimulatedCrawl(self)
        return crawl.run(progress)
    }
}

/// What a crawl has found, and what that took.
public struct CrawlResult: Hashable, Sendable {
    /// Datagrams in one direction.
    public struct Traffic: Hashable, Sendable {
        /// Their number.
        public internal(set) var datagrams = 0
        /// Their bytes, without the headers of IP and UDP.
        public internal(set) var bytes = 0

        mutating func count(_ datagram: [UInt8]) {
            datagrams += 1
            bytes += datagram.count
        }
    }

    /// The number of nodes that aren't dead.
    public let alive: Int
    /// The number of nodes that have answered.
    public internal(set) var found = 0
    /// The number of nodes that were visited and haven't answered.
    public internal(set) var silent = 0
    /// The virtual time from the first datagram to the end of the last visit.
    public internal(set) var duration = Duration.zero
    /// What the crawler has sent.
    public internal(set) var sent = Traffic()
    /// What it has received.
    public internal(set) var received = Traffic()
    /// The hash of all datagrams that the crawler has sent, with their times. Equal runs have the same.
    public internal(set) var trace = Hash32()

    init(alive: Int) { self.alive = alive }
}
