import StarlingDevP2P

/// Records the penalties that honest nodes impose on each other, of which there must be none.
package struct PenaltyCheck: Sendable {
    package struct Case: Codable, Hashable, Sendable {
        /// A `fact` is a provable protocol violation, and a `judgement` is a subjective offence.
        enum Kind: String, Codable {
            case fact, judgement, endedSession, ban
        }

        let kind: Kind
        package let by: Int
        package let of: Int
        package let offence: String
        package var at: Double
    }

    private struct Pair: Hashable {
        let by: Int
        let of: Int
    }

    /// The number of penalties by offence.
    package private(set) var charges: [String: Int] = [:]
    package private(set) var facts = 0
    package private(set) var firstFact: Case?
    /// The number of subjective offences, which aren't provable.
    package private(set) var judgements: Int = 0
    package private(set) var firstJudgement: Case?
    /// The number of sessions that ended because of an offence.
    package private(set) var ended = 0
    package private(set) var firstEnded: Case?
    package private(set) var banned: Set<Int> = []
    private var last: [Pair: Offence] = [:]
    /// The peer that is about to be rotated out for another.
    private var rotated: Pair?

    package init() {}

    /// Evaluates an event in the peer book of the honest node `by` that concerns the honest node `of`.
    ///
    /// - Returns: the violation, if the event is one.
    @discardableResult
    package mutating func note(_ event: PeerEvent, by: Int, of: Int, _ table: ReputationTable, at second: Double)
        -> Case?
    {
        guard let (kind, offence) = fault(in: event, Pair(by: by, of: of), table) else { return nil }
        let found = Case(kind: kind, by: by, of: of, offence: "\(offence)", at: second)
        add(found)
        return found
    }

    /// Counts a case, which another process may have found.
    package mutating func add(_ found: Case) {
        switch found.kind {
        case .fact: (facts, firstFact) = (facts + 1, firstFact ?? found)
        case .judgement: (judgements, firstJudgement) = (judgements + 1, firstJudgement ?? found)
        case .endedSession: (ended, firstEnded) = (ended + 1, firstEnded ?? found)
        case .ban: banned.insert(found.of)
        }
    }

    private mutating func fault(in event: PeerEvent, _ pair: Pair, _ table: ReputationTable) -> (Case.Kind, Offence)? {
        switch event {
        case .offence(_, let offence, _):
            charges["\(offence)", default: 0] += 1
            last[pair] = offence
            return (table[offence].isSubjective ? .judgement : .fact, offence)
        case .banned(_, let offence, _): return (.ban, offence)
        case .rotated:
            rotated = pair
            return nil
        case .disconnected(_, let cause):
            defer { rotated = nil }
            return rotated == pair ? nil : offence(behind: cause, of: pair).map { (.endedSession, $0) }
        default: return nil
        }
    }

    /// The offence that ended a session; nil for a dead or slow link, which is nobody's fault.
    private func offence(behind cause: CloseCause, of pair: Pair) -> Offence? {
        switch cause {
        case .protocolError: cause.offence
        case .local(let reason): Self.reasons.contains(reason) ? last[pair] : nil
        case .remote, .network, .timeout, .outputOverflow: nil
        }
    }

    /// The disconnect reasons that follow from offences.
    private static let reasons = Set(Offence.allCases.map { ReputationTable.standard[$0].reason })
}
