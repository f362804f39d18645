import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The manifests and pieces of recent payloads, with a total size limit, and a size and rate limit for each publisher.
///
/// The limits are per publisher instead of per peer, because only a trusted signature can make the node store anything.
struct PieceStore: Sendable {
    struct Entry: Sendable {
        let manifest: PieceManifest
        let publisher: Address
        let expiry: Instant
        /// The pieces by index; a missing piece is empty.
        var pieces: [[UInt8]]

        var isComplete: Bool { !pieces.contains { $0.isEmpty } }
    }

    static let maxBytes: Int = 64 << 20
    static let maxPublisherBytes: Int = 16 << 20
    private static let publisherBytesPerSecond: Double = 4 * 1_048_576
    /// The minimum size that a payload counts as, which bounds the number of entries.
    private static let minCharge: Int = 256 << 10
    /// Enough to fetch the largest payload at about 1 Mbit/s.
    static let lifetime: Duration = .seconds(30)

    /// `NodeConfiguration.timeoutScale`.
    private let timeoutScale: Int

    init(timeoutScale: Int = 1) { self.timeoutScale = timeoutScale }

    /// The entries, oldest first.
    private(set) var entries: [Entry] = []
    private var rates: [Address: TokenBucket] = [:]

    subscript(id: TopicMessageID) -> Entry? { entries.last { $0.manifest.id == id } }

    /// When the oldest entry expires.
    var deadline: Instant? { entries.first?.expiry }

    /// Adds an entry without pieces. Returns false if the publisher has exceeded its rate.
    mutating func insert(_ manifest: PieceManifest, by publisher: Address, now: Instant) -> Bool {
        let fresh: TokenBucket = TokenBucket(
            burst: Double(Self.maxPublisherBytes), perSecond: Self.publisherBytesPerSecond, now: now)
        guard rates[publisher, default: fresh].take(Double(Self.charge(manifest)), now: now) else { return false }
        let pieces: [[UInt8]] = Array(repeating: [], count: manifest.layout.count)
        let expiry: Instant = now + Self.lifetime * timeoutScale
        entries.append(Entry(manifest: manifest, publisher: publisher, expiry: expiry, pieces: pieces))
        return true
    }

    mutating func store(_ piece: ArraySlice<UInt8>, at index: Int, of id: TopicMessageID) {
        if let place = entries.lastIndex(where: { $0.manifest.id == id }) {
            entries[place].pieces[index] = Array(piece)
        }
    }

    /// Removes and returns an expired entry or, above a limit, the oldest entry of the publisher that uses most.
    mutating func evict(now: Instant) -> Entry? {
        if let oldest = entries.first, oldest.expiry <= now { return entries.removeFirst() }
        var usage: [Address: Int] = [:]
        for entry in entries { usage[entry.publisher, default: 0] += Self.charge(entry.manifest) }
        guard let most = usage.values.max(), most > Self.maxPublisherBytes || usage.values.reduce(0, +) > Self.maxBytes
        else { return nil }
        return entries.firstIndex { usage[$0.publisher] == most }.map { entries.remove(at: $0) }
    }

    /// Removes the entries of a channel, and returns their IDs.
    mutating func removeAll(on channel: PieceChannel) -> [TopicMessageID] {
        defer { entries.removeAll { $0.manifest.channel == channel } }
        return entries.filter { $0.manifest.channel == channel }.map(\.manifest.id)
    }

    /// Drops the rate limits of publishers that are no longer trusted.
    mutating func retainRates(where isTrusted: (Address) -> Bool) { rates = rates.filter { isTrusted($0.key) } }

    private static func charge(_ manifest: PieceManifest) -> Int { max(minCharge, manifest.layout.payloadBytes) }
}
