package import StarlingEthCrypto
package import StarlingSansIO

/// The local node's record (ENR). It is re-signed with the next sequence number only when a pair changes.
package struct LocalNodeRecord: Sendable {
    private let key: PrivateKey
    private var draft: NodeRecordDraft
    /// The current record.
    package private(set) var record: NodeRecord

    /// Signs the first record. Its sequence number is the Unix time in milliseconds, so that a restarted node doesn't
    /// use a number twice (as in go-ethereum).
    ///
    /// - Throws: as `NodeRecordDraft.signed`.
    package init(key: PrivateKey, draft: NodeRecordDraft, now: Instant) throws(NodeRecordError) {
        self.key = key
        self.draft = draft
        let clock = UInt64(max(1, now.nanoseconds / 1_000_000))
        record = try draft.signed(seq: clock, by: key)
    }

    /// Modifies the pairs, and returns whether a new record was signed. Setting a pair to its current value is not a
    /// change.
    ///
    /// - Throws: as `NodeRecordDraft.signed`; the record is then unchanged.
    @discardableResult
    package mutating func update(_ change: (inout NodeRecordDraft) -> Void) throws(NodeRecordError) -> Bool {
        var changed = draft
        change(&changed)
        guard changed != draft else { return false }
        record = try changed.signed(seq: record.seq == .max ? .max : record.seq + 1, by: key)
        draft = changed
        return true
    }
}
