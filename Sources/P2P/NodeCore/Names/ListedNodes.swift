import DevP2P
import KeyValue
import NodeLists
import NodeRecord
import Primitives
import SansIO

/// The node lists in DNS, which are followed while this node has free slots for dialed peers.
struct ListedNodes: Sendable {
    /// The time after which a node with enough peers looks again whether it wants more.
    private static let idlePause = Duration.seconds(5)
    /// How long a list rests that has its share of the candidates.
    private static let restPause = Duration.seconds(60)
    private static let writePause = Duration.seconds(60)

    private let urls: [NodeListURL]
    private var walk: NodeListWalk
    /// The sequence numbers on disk, once the running write is done.
    private var written = ListSequences()
    /// The running write. Its result is the error, if there was one.
    private var writes = JobTable<StorageError?>()
    /// After a failed write, there is none before this time.
    private var nextWrite = Instant(nanoseconds: .min)
    /// The time at which `lookups` is to be called next; nil if there are no lists.
    private(set) var deadline: Instant?

    init(_ urls: [NodeListURL], now: Instant) {
        self.urls = urls
        walk = NodeListWalk(urls, now: now)
        deadline = urls.isEmpty ? nil : now
    }

    /// The lookups to begin now.
    ///
    /// - Parameter areWanted: whether this node wants more peers.
    mutating func lookups(areWanted: Bool, now: Instant, using random: inout NodeRandom) -> [TextLookup] {
        guard let due = deadline, due <= now else { return [] }
        guard areWanted else {
            deadline = now + Self.idlePause
            return []
        }
        let lookups = walk.lookups(now: now, using: &random)
        deadline = walk.deadline(now: now)
        return lookups
    }

    /// Handles the answer to a lookup; then `lookups` is due. Failures of lists that others link to are left out.
    mutating func answered(_ lookup: TextLookup, _ texts: [String]?, now: Instant) -> NodeListWalk.Outcome {
        let outcome = walk.answered(lookup, texts, now: now)
        if deadline != nil { deadline = now }
        if case .failed(_, let url, _) = outcome, !urls.contains(url) { return .nothing }
        return outcome
    }

    /// The list has named as many nodes as it may for now.
    mutating func rest(_ url: NodeListURL, now: Instant) { walk.rest(url, until: now + Self.restPause) }

    // MARK: Sequence numbers over a restart

    private static let record = "sequences"

    /// Goes on from the sequence numbers of the last run. Without any, the lists are read as if for the first time.
    ///
    /// - Returns: why numbers are lost, for the operator; nil if none are.
    mutating func restore(from records: Records, now: Instant) -> String? {
        guard !urls.isEmpty else { return nil }
        let stored: [UInt8]
        do throws(StorageError) {
            guard let record = try records.get(Self.record) else { return nil }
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
                try records.put(Self.record, text)
                return nil
            } catch {
                return error
            }
        }
    }

    /// Called when a write has ended. After a failure, they are written again with an answer that comes a minute later.
    ///
    /// - Returns: the error, if there was one.
    mutating func saved(_ ticket: UInt64, now: Instant) -> StorageError? {
        guard let error = writes.takeResult(of: ticket) ?? nil else { return nil }
        (written, nextWrite) = (ListSequences(), now + Self.writePause)
        return error
    }
}
