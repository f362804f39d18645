import ArgumentParser
import StarlingCommandSupport
import StarlingNodeLists
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO

/// Reads whole node lists from DNS, many entries at once, with progress.
struct NodeListReader {
    /// Public name servers tolerate this rate.
    private static let lookupsPerSecond = 50.0

    private var walk: NodeListWalk
    private let url: NodeListURL
    private let resolver: TextResolver
    private let clock = ContinuousClock()
    private let start: ContinuousClock.Instant
    private var newest: [NodeID: NodeRecord] = [:]
    private var texts: [String: String] = [:]
    /// Lists that were linked to and couldn't be read.
    private var lost: Set<NodeListURL> = []

    /// The number of times that missing entries are looked up again.
    private static let retries = 2

    /// - Parameter server: the name server as `ip:port`; nil for the system's.
    init(_ url: NodeListURL, server: String?) throws {
        var resolver = TextResolver.system
        if let server {
            guard let chosen = Endpoint(server).flatMap(TextResolver.server) else {
                throw ValidationError("--server: '\(server)' is not an IPv4 address with a port, such as 127.0.0.1:53")
            }
            resolver = chosen
        }
        self.url = url
        self.resolver = resolver
        start = clock.now
        walk = NodeListWalk([url], lookupsPerSecond: Self.lookupsPerSecond, now: Instant(nanoseconds: 0))
    }

    /// The records found, in the order of the node ids.
    var records: [NodeRecord] { newest.values.sorted { $0.id < $1.id } }
    /// The number of lists, with those that were linked to.
    var listCount: Int { walk.urls.count }

    private var now: Instant { Instant(nanoseconds: 0) + start.duration(to: clock.now) }

    /// What is missing, in a sentence; nil if everything was read.
    var gaps: String? {
        let entries = walk.missing
        guard !entries.isEmpty || !lost.isEmpty else { return nil }
        var words: [String] = []
        if let first = entries.first {
            let count = entries.count == 1 ? "1 entry is" : "\(entries.count) entries are"
            words.append("\(count) missing, with all nodes below: \(first)\(entries.count > 1 ? " and others" : "")")
        }
        if !lost.isEmpty { words.append("\(lost.count) linked lists could not be read") }
        return words.joined(separator: "; ")
    }

    /// The list itself, without those that it links to; verified as a whole.
    var list: NodeList { get throws(NodeListError) { try NodeList(url, verifying: texts) } }

    /// Reads everything, or stops at `limit` nodes.
    ///
    /// - Throws: if the list itself can't be read. Lists that it links to may fail; that is a warning.
    mutating func read(limit: Int = .max) async throws {
        let progress = ProgressLine()
        defer { progress.end() }
        var random = NodeRandom(seed: 1)
        var retries = Self.retries
        while newest.count < limit {
            if walk.isComplete(now: now) {
                guard retries > 0, walk.retryMissing() else { break }
                retries -= 1
            }
            try Task.checkCancellation()
            let lookups = walk.lookups(now: now, using: &random)
            for (lookup, found) in await answers(to: lookups) {
                texts[lookup.name] = found?.first { $0.hasPrefix("enr") }
                switch walk.answered(lookup, found, now: now) {
                case .node(let record, _):
                    guard newest.count < limit else { continue }
                    if newest[record.id].map({ $0.seq < record.seq }) ?? true { newest[record.id] = record }
                case .failed(let error, let list, _):
                    if lookup.name == url.domain { throw CleanExit.failure("dns sync: \(error)") }
                    lost.insert(list)
                    warn("\(error)")
                case .nothing: break
                }
            }
            progress.update(0, "\(counted(newest.count, "node"))")
            if lookups.isEmpty { try await Task.sleep(for: .milliseconds(20)) }
        }
    }

    private func answers(to lookups: [TextLookup]) async -> [(TextLookup, [String]?)] {
        let resolver = resolver
        return await withTaskGroup(of: (TextLookup, [String]?).self) { group in
            for lookup in lookups { group.addTask { (lookup, await resolver.texts(lookup.name)) } }
            return await group.reduce(into: []) { $0.append($1) }
        }
    }
}
