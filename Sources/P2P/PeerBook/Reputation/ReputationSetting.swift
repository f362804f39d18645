/// A threshold or other parameter of peer scoring.
///
/// Points are offence points, as in the `ReputationTable`. The raw values are the stable names used in table files.
package enum ReputationSetting: String, CaseIterable, Hashable, Sendable {
    /// Node score thresholds and cap, the decay rate, and the cap per offence for static and trusted peers.
    case ignoreAt, serveAgainAt, disconnectAt, readmitAt, banAt, maximum, pointSeconds, privilegedPoints
    /// The first and the longest ban duration, and the number of banned nodes at which their IP address is banned.
    case firstBanSeconds, longestBanSeconds, bannedNodesPerAddress
    /// The percentage of an offence's points that is also added to the subnet's score.
    case subnetPercent = "rangePercent"
    /// The subnet score at which new nodes from the subnet get fewer slots.
    case subnetTightenAt = "rangeTightenAt"
    /// The subnet score at which a closed subnet reopens.
    case subnetReopenAt = "rangeReopenAt"
    /// The subnet score at which new nodes from the subnet are refused.
    case subnetCloseAt = "rangeCloseAt"
    /// The cap on a subnet's score.
    case subnetMaximum = "rangeMaximum"
    /// Limits on the share of peers that are ignored, or removed per time window, for subjective offences.
    case ignorePercent, removalPercent, removalWindowSeconds
    /// The half-life of merits, and the cap on a peer's points for each kind of merit.
    case meritHalfLifeSeconds, meritMaximum

    /// The default value.
    package var standard: Int {
        switch self {
        case .ignoreAt: 50
        case .serveAgainAt: 25
        case .disconnectAt: 100
        case .readmitAt: 50
        case .banAt: 200
        // At 6 seconds per point, any score then decays to zero within 90 minutes.
        case .maximum: 900
        case .pointSeconds: 6
        case .privilegedPoints: 10
        case .firstBanSeconds: 1_800
        case .longestBanSeconds: 86_400
        case .bannedNodesPerAddress: 3
        case .subnetPercent: 50
        case .subnetTightenAt: 100
        case .subnetReopenAt: 200
        case .subnetCloseAt: 300
        case .subnetMaximum: 600
        case .ignorePercent: 50
        case .removalPercent: 25
        case .removalWindowSeconds: 600
        case .meritHalfLifeSeconds: 300
        case .meritMaximum: 1_000
        }
    }

    /// The meaning in one line.
    package var summary: String {
        switch self {
        case .ignoreAt: "score at which a peer's gossip is dropped and its requests are throttled"
        case .serveAgainAt: "score at which an ignored peer is served again"
        case .disconnectAt: "score at which a peer is disconnected"
        case .readmitAt: "score at which a disconnected node may reconnect"
        case .banAt: "score at which a node is banned"
        case .maximum: "maximum score of a node"
        case .pointSeconds: "seconds for a score to decay by one point"
        case .privilegedPoints: "maximum points per offence for static and trusted peers, which are never banned"
        case .firstBanSeconds: "duration of the first ban; each later ban lasts four times as long"
        case .longestBanSeconds: "maximum duration of a ban"
        case .bannedNodesPerAddress: "number of banned nodes at one IP address at which the address is banned"
        case .subnetPercent: "percentage of an offence's points that is also added to the subnet (/24, IPv6 /48)"
        case .subnetTightenAt: "subnet score at which new nodes from the subnet get fewer slots"
        case .subnetReopenAt: "subnet score at which a closed subnet reopens"
        case .subnetCloseAt: "subnet score at which new nodes from the subnet are refused"
        case .subnetMaximum: "maximum score of a subnet"
        case .ignorePercent: "maximum percentage of peers that can be ignored for judgements at one time"
        case .removalPercent:
            "maximum percentage of peers that one judgement rule can remove per `removalWindowSeconds`"
        case .removalWindowSeconds: "length of the window for `removalPercent`"
        case .meritHalfLifeSeconds: "half-life of merits"
        case .meritMaximum: "cap on a peer's points for each kind of merit"
        }
    }

    /// The valid values. None makes arithmetic on nanoseconds overflow.
    package var range: ClosedRange<Int> {
        switch self {
        case .pointSeconds: 1...3_600
        case .firstBanSeconds, .longestBanSeconds: 1...31_536_000
        case .bannedNodesPerAddress: 1...1_000
        case .subnetPercent: 0...100
        case .ignorePercent, .removalPercent: 1...100
        case .removalWindowSeconds, .meritHalfLifeSeconds: 1...86_400
        case .serveAgainAt, .readmitAt, .subnetReopenAt, .privilegedPoints: 0...100_000
        default: 1...100_000
        }
    }
}
