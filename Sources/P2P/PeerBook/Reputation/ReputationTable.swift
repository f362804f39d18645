package import StarlingDevP2P

/// The peer scoring rules: points for offences and merits, and score thresholds. A file can override any of them.
///
/// A node's score is the sum of its offence points, and decays by one point every `pointSeconds`. Merits don't affect
/// the score; they only protect the most useful peers from rotation.
package struct ReputationTable: Hashable, Sendable {
    /// The penalty for an offence.
    package struct Rule: Hashable, Sendable {
        /// The points that one offence adds to the score.
        package var points: Int
        /// Whether the offence is subjective (a `judgement` in table files) rather than provable (a `fact`): it depends
        /// on this node's clock, view of the chain, network link or limits. A subjective rule can remove only a limited
        /// share of peers per time window.
        package var isSubjective: Bool
        /// The disconnect reason that is sent if the peer is disconnected for the offence.
        package let reason: DisconnectReason

        init(_ points: Int, isSubjective: Bool, _ reason: DisconnectReason) {
            self.points = points
            self.isSubjective = isSubjective
            self.reason = reason
        }
    }

    private var rules: [Offence: Rule]
    private var merits: [Merit: Int]
    private var settings: [ReputationSetting: Int]

    /// The default table.
    package static let standard = ReputationTable()

    private init() {
        rules = Dictionary(uniqueKeysWithValues: Offence.allCases.map { ($0, Self.rule(for: $0)) })
        merits = Dictionary(uniqueKeysWithValues: Merit.allCases.map { ($0, Self.points(for: $0)) })
        settings = Dictionary(uniqueKeysWithValues: ReputationSetting.allCases.map { ($0, $0.standard) })
    }

    /// The rule for an offence.
    package subscript(offence: Offence) -> Rule {
        get { rules[offence] ?? Self.rule(for: offence) }
        set { rules[offence] = newValue }
    }

    /// The points of a merit.
    package subscript(merit: Merit) -> Int {
        get { merits[merit] ?? Self.points(for: merit) }
        set { merits[merit] = newValue }
    }

    /// The value of a setting.
    package subscript(setting: ReputationSetting) -> Int {
        get { settings[setting] ?? setting.standard }
        set { settings[setting] = newValue }
    }

    /// Returns the default rule for an offence.
    ///
    /// With the default thresholds, a single offence of 100 points disconnects a peer, and one of 200 bans it. If the
    /// offence is subjective, `RemovalQuota` may spare the peer; its score at a later review then decides. Repeating an
    /// offence of up to 100 points normally leads to no ban, because the peer is disconnected below 200, and readmitted
    /// only at 50.
    ///
    /// Offences that an honest peer can commit on a bad link have few points, so they matter only if repeated within
    /// minutes.
    private static func rule(for offence: Offence) -> Rule {
        switch offence.kind {
        // Provable violations: demonstrably false data, and bytes that no implementation accepts. The likely cause is a
        // bug in the peer, so most of them only disconnect it.
        case .invalidResponse, .falseCompactBlock: Rule(200, isSubjective: false, .subprotocolError)
        case .malformedMessage: Rule(100, isSubjective: false, .protocolBreach)
        case .unknownMessageID, .oversizedMessage, .protocolBreach:
            Rule(100, isSubjective: false, .subprotocolError)
        case .badFrame: Rule(100, isSubjective: false, .networkError)
        case .unsolicitedResponse: Rule(25, isSubjective: false, .subprotocolError)
        // No honest node sends these. But a node that has missed a fork finds all blocks invalid.
        case .invalidBlock, .invalidHeader: Rule(200, isSubjective: true, .subprotocolError)
        case .wrongFork: Rule(100, isSubjective: true, .uselessPeer)
        // Honest nodes validate before they forward. But the topic's validator may be wrong, on either node.
        case .invalidMessage: Rule(40, isSubjective: true, .subprotocolError)
        // Like a timeout, and the announcement was false as well.
        case .brokenPromise: Rule(10, isSubjective: true, .uselessPeer)
        // The mesh refuses the graft anyway, and messages that cross in flight can look like a breach.
        case .backoffBreach: Rule(10, isSubjective: true, .subprotocolError)
        // Measured by this node's clock against this node's limits.
        case .spam: Rule(100, isSubjective: true, .subprotocolError)
        // go-ethereum never disconnects for an invalid transaction: a peer relays what its own rules allow.
        case .invalidTransaction: Rule(2, isSubjective: true, .subprotocolError)
        // The peer is slow, pruned or badly connected. Besu's penalty is 1 of 100, and reth's 8 of 100.
        case .requestTimeout: Rule(8, isSubjective: true, .uselessPeer)
        case .uselessResponse: Rule(5, isSubjective: true, .uselessPeer)
        case .connectionTimeout: Rule(5, isSubjective: true, .networkError)
        case .slowReader: Rule(10, isSubjective: true, .networkError)
        // The node isn't a peer yet, so dial backoff is the main consequence.
        case .badHandshake: Rule(10, isSubjective: false, .protocolBreach)
        case .handshakeTimeout: Rule(5, isSubjective: true, .networkError)
        case .unreachable: Rule(0, isSubjective: true, .networkError)
        }
    }

    private static func points(for merit: Merit) -> Int {
        switch merit {
        // A new block is worth more than a few new transactions.
        case .firstBlock: 16
        case .firstTransaction: 1
        case .includedTransaction: 1
        case .usefulResponse: 1
        }
    }
}

extension ReputationTable {
    /// The time in which a score falls by one point.
    var point: Duration { .seconds(self[.pointSeconds]) }

    /// The duration of a node's ban, four times as long each time.
    ///
    /// - Parameter number: the number of bans before it.
    func ban(number: Int) -> Duration {
        let seconds = Int64(self[.firstBanSeconds]) << Int64(2 * min(max(0, number), 8))
        return .seconds(min(seconds, Int64(self[.longestBanSeconds])))
    }
}
