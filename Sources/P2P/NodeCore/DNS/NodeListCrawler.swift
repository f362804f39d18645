import StarlingDevP2P
import StarlingKeyValue
import StarlingNodeLists
import StarlingSansIO

/// Crawls DNS node lists (EIP-1459) while the node has free outbound slots.
struct NodeListCrawler: Sendable {
    /// How often a node without free outbound slots checks for them again.
    private static let idleInterval = Duration.seconds(5)
    /// How long a list is paused once it has filled its quota of dial candidates.
    private static let quotaBackoff = Duration.seconds(60)
    private static let writeRetryDelay = Duration.seconds(60)

    private let urls: [NodeListURL]
    private var walk: NodeListWalk
    /// The sequence numbers on disk, once the running write is done.
    private var written = ListSequences()
    /// The running write. Its result is the error, if there was one.
    private var writes = JobTable<StorageError?>()
    /// The earliest time to retry a failed write.
    private var nextWrite = Instant(nanoseconds: .min)
    /// When to call `lookups` next; nil if there are no lists.
    private(set) var deadline: Instant?

    init(_ urls: [NodeListURL], now: Instant) {
        self.urls = urls
        walk = NodeListWalk(urls, now: now)
        deadline = urls.isEmpty ? nil : now
    }

    /// Returns the lookups to start now.
    mutating func lookups(needsPeers: Bool, now: Instant, using random: inout NodeRandom) -> [TextLookup] {
        guard let due = deadline, due <= now else { return [] }
        guard needsPeers else {
            deadline = now + Self.idleInterval
            return []
        }
        let lookups = walk.lookups(now: now, using: &random)
        deadline = walk.deadline(now: now)
        return lookups
    }

    /// Handles a lookup's response, after which `lookups` is due. Only failures of configured lists are reported, not
    /// those of linked lists.
    mutating func resolved(_ lookup: TextLookup, _ texts: [String]?, now: Instant) -> NodeListWalk.Outcome {
        let outcome = walk.answered(lookup, texts, now: now)
        if deadline != nil { deadline = now }
        if case .failed(_, let url, _) = outcome, !urls.contains(url) { return .nothing }
        return outcome
    }

    /// Pauses a list that has filled its quota of dial candidates.
    mutating func pause(_ url: NodeListURL, now: Instant) { walk.rest(url, until: now + Self.quotaBackoff) }

    // MARK: Persistent sequence numbers

    private static let recordKey = "sequences"

    /// Restores the sequence numbers of the previous run. Without any, the lists are read as if for the first time.
    ///
    /// - Returns: a warning for the operator if sequence numbers were lost.
    mutating func restore(from records: Records, now: Instant) -> String? {
        guard !urls.isEmpty else { return nil }
        let stored: [UInt8]
        do throws(StorageError) {
            guard let record = try records.get(Self.recordKey) else { return nil }
            stored = record
        } catch {
            return "the sequence numbers of the node lists can't be read: \(error)"
        }
        written = ListSequences(text: String(decoding: stored, as: UTF8.self))
        walk = NodeListWalk(urls, after: written, now: now)
        guard written.text.utf8.elementsEqual(stored) else {
            return "some sequence numbers of node lists are damaged, and are ignored"
        }
        return nil
    }

    /// A job that writes the sequence numbers; nil if they haven't changed, or while another write is running.
    mutating func save(to records: Records, now: Instant) -> Job? {
        guard writes.count == 0, nextWrite <= now, walk.sequences != written else { return nil }
        written = walk.sequences
        let text = Array(written.text.utf8)
        return writes.add("keep node lists", outlivesStop: true) {
            do throws(StorageError) {
                try records.put(Self.recordKey, text)
                return nil
            } catch {
                return error
            }
        }
    }

    /// Handles a completed write. A failed one is retried on the first DNS response after `writeRetryDelay`.
    ///
    /// - Returns: the error, if there was one.
    mutating func writeCompleted(_ ticket: UInt64, now: Instant) -> StorageError? {
        guard let error = writes.takeResult(of: ticket) ?? nil else { return nil }
        (written, nextWrite) = (ListSequences(), now + Self.writeRetryDelay)
        return error
    }
}
