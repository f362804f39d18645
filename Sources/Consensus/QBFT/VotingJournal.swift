/// The write-ahead rule for the `VotingRecord`: a message is held until the record on disk keeps a restarted validator from
/// contradicting it.
///
/// A validator restarts in the round after the recorded one, with a round change that carries the recorded lock. So:
///
/// - A proposal, prepare or commit of round r needs round r on disk. The validator never votes in that round again.
/// - A round change to round r needs round r - 1 and its lock on disk. It only promises not to vote in earlier rounds. After a
///   restart the validator sends the same round change again and may still vote in round r, so restarts don't advance the round.
struct VotingJournal: Sendable {
    /// The record on disk; nil until it is read.
    private var written: VotingRecord?
    private var wanted: VotingRecord?
    /// Whether a job reads or writes the record.
    private var isBusy = false
    private var waiting: [QBFTMessage] = []

    /// Reserves the record for a job. Returns false if another one has it; the caller has to try again after `end`.
    mutating func begin() -> Bool {
        guard !isBusy else { return false }
        isBusy = true
        return true
    }

    /// Releases the record when the job has completed.
    mutating func end() { isBusy = false }

    /// Starts over from the record on disk, for a new agreement. Held messages are discarded even if the height is the same, as after
    /// a failed write: the new agreement doesn't know them, and may vote differently in their rounds.
    mutating func reset(to record: VotingRecord) { (written, wanted, waiting) = (record, record, []) }

    /// Schedules the write that a new message of this validator needs.
    ///
    /// - Returns: true if the message may be sent now. Otherwise `saved` returns it later.
    mutating func submit(_ message: QBFTMessage) -> Bool {
        close(round: message.kind == .roundChange ? message.round - 1 : message.round)
        guard holds(message) else { return true }
        waiting.append(message)
        return false
    }

    /// Schedules the write of a prepared certificate.
    mutating func lock(_ block: PreparedBlock) {
        close(round: block.round)
        wanted?.lock = block
    }

    private mutating func close(round: UInt64) {
        if let last = wanted?.round, last < round { wanted?.round = round }
    }

    /// The record to write now; nil if the disk has it, or if a job is running.
    mutating func next() -> VotingRecord? { wanted != written && begin() ? wanted : nil }

    /// Called when a record from `next` is on disk.
    ///
    /// - Returns: the messages that have waited for it.
    mutating func saved(_ record: VotingRecord) -> [QBFTMessage] {
        written = record
        let messages = waiting
        waiting = messages.filter(holds)
        return messages.filter { !holds($0) }
    }

    /// Whether a message must wait for a write.
    func holds(_ message: QBFTMessage) -> Bool {
        guard let written, message.height == written.height else { return true }
        guard message.round > written.round else { return false }
        // Only the round change that a restart would reproduce may be ahead of the record.
        return message.kind != .roundChange || message.round - 1 > written.round
            || wanted?.lock?.round != written.lock?.round
    }
}
