package import StarlingPrimitives

/// A network of discv5 nodes, and a crawl of it that begins with one of them.
///
/// The nodes run the production discv5 code with real encryption, and the crawler is that of `starling discv5 crawl`.
/// Tables are already filled at the start, and only the crawler's traffic is simulated.
package struct CrawlScenario: Sendable {
    /// The number of nodes.
    package var nodes = 50_000
    /// The seed of all randomness.
    package var seed: UInt64 = 1
    /// The share of dead nodes, which the others still have in their tables.
    package var deadShare = 0.05
    /// The share of datagrams that are lost.
    package var loss = 0.0

    /// 50,000 nodes, of which one in twenty is dead.
    package init() {}

    /// Crawls the network, using all cores. The result doesn't depend on the number of cores.
    ///
    /// - Parameter progress: called after each virtual second, with the result so far.
    package func run(progress: (CrawlResult) -> Void = { _ in }) -> CrawlResult {
        var crawl = SimulatedCrawl(self)
        return crawl.run(progress)
    }
}

/// The findings and the cost of a crawl.
package struct CrawlResult: Hashable, Sendable {
    /// Datagrams in one direction.
    package struct Traffic: Hashable, Sendable {
        /// The number of datagrams.
        package internal(set) var datagrams = 0
        /// Their total size in bytes, without IP and UDP headers.
        package internal(set) var bytes = 0

        mutating func count(_ datagram: [UInt8]) {
            datagrams += 1
            bytes += datagram.count
        }
    }

    /// The number of nodes that aren't dead.
    package let alive: Int
    /// The number of nodes that have answered.
    package internal(set) var found = 0
    /// The number of nodes that were visited and haven't answered.
    package internal(set) var silent = 0
    /// The virtual time from the first datagram to the end of the last visit.
    package internal(set) var duration = Duration.zero
    /// The crawler's outbound traffic.
    package internal(set) var sent = Traffic()
    /// The crawler's inbound traffic.
    package internal(set) var received = Traffic()
    /// The hash of all datagrams that the crawler has sent, with their times. Identical runs have the same hash.
    package internal(set) var trace = Hash32()
}
