/// Consensus statistics since the node started, for its operator.
struct VotingHistory: Sendable {
    private static let maxOffences = 64

    /// The number of round changes, over all heights.
    private(set) var roundChanges: UInt64 = 0
    private(set) var offenceCount: UInt64 = 0
    /// The newest offences, the newest last.
    private(set) var offences: [ValidatorOffence] = []
    var attendance = Attendance()

    mutating func entered(_ agreement: HeightAgreement) -> QBFTEvent {
        roundChanges += 1
        return .round(QBFTRound(agreement))
    }

    /// - Returns: false if the offence is already recorded.
    mutating func add(_ offence: ValidatorOffence) -> Bool {
        guard !offences.contains(offence) else { return false }
        offenceCount += 1
        offences.append(offence)
        if offences.count > Self.maxOffences { offences.removeFirst() }
        return true
    }
}
