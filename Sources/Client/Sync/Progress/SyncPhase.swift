import StarlingSansIO

/// The download progress of one kind of data.
public struct SyncPhase: Hashable, Sendable {
    /// What is downloaded.
    public enum Kind: String, Hashable, CaseIterable, Sendable {
        /// Headers that lead to a trusted block.
        case headers
        /// Bodies of blocks that aren't executed.
        case bodies
        case receipts
        /// Access lists of blocks (EIP-7928).
        case accessLists
        /// Whole blocks, which are executed.
        case blocks
        /// The accounts of the pivot's state.
        case accounts
        /// The storage slots of these accounts.
        case slots
        /// The bytecode of these accounts.
        case codes
        /// Accounts and slots whose tries are computed.
        case tries
        /// Trie nodes, which heal the ranges that became stale during the download.
        case nodes
        /// Stored blocks that are applied to the state.
        case state
    }

    /// What is downloaded.
    public var kind: Kind
    /// The number of completed items: blocks, or parts of the state.
    public var done: UInt64
    /// The number of items that are wanted, as far as it is known.
    public var total: UInt64
    /// Items per second during the last minute; nil if that isn't known yet.
    public var rate: Double?
    /// Whether the bodies are those of history backfill.
    package var isBackfill: Bool = false

    public init(kind: Kind, done: UInt64, total: UInt64, rate: Double? = nil) {
        (self.kind, self.done, self.total, self.rate) = (kind, done, total, rate)
    }

    /// The estimated remaining time at the current rate; nil if nothing has arrived recently, or the rate isn't known
    /// yet.
    public var remaining: Duration? {
        guard let rate, rate > 0, total > done else { return nil }
        let seconds = Double(total - done) / rate
        // An estimate of a year or more is meaningless.
        return seconds < 365 * 86_400 ? .seconds(seconds) : nil
    }
}

extension SyncPhase: CustomStringConvertible {
    /// The name in the log and on the dashboard.
    package var name: String {
        switch kind {
        case .bodies where isBackfill: "history"
        case .accessLists: "access lists"
        case .nodes: "trie nodes"
        case .state: "execution"
        default: kind.rawValue
        }
    }

    /// For example `bodies 1200 of 5000, 310/s, 12 s left`.
    public var description: String {
        var text = "\(name) \(done) of \(total)"
        if let rate { text += ", \(rate < 10 ? "\((rate * 10).rounded() / 10)" : "\(UInt64(rate))")/s" }
        if let remaining { text += ", \(Self.words(remaining)) left" }
        return text
    }

    /// Formats a duration with at most two units: `3 d 4 h`, `5 min`, `12 s`.
    package static func words(_ duration: Duration) -> String {
        let seconds = Int64(duration.inSeconds.rounded())
        switch seconds {
        case ..<100: return "\(max(1, seconds)) s"
        case ..<5_400: return "\((seconds + 30) / 60) min"
        case ..<86_400: return "\(seconds / 3_600) h \(seconds % 3_600 / 60) min"
        default: return "\(seconds / 86_400) d \(seconds % 86_400 / 3_600) h"
        }
    }
}
