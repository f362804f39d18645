/// A threshold, or another number by which scores are computed.
///
/// Points are those of offences in the `ReputationTable`. The raw values are the names in table files, and stay as they
/// are.
public enum ReputationSetting: String, CaseIterable, Hashable, Sendable {
    case ignoreAt, serveAgainAt, disconnectAt, readmitAt, banAt, maximum, pointSeconds, privilegedPoints
    case firstBanSeconds, longestBanSeconds, bannedNodesPerAddress
    case subnetPercent = "rangePercent"
    case subnetTightenAt = "rangeTightenAt"
    case subnetReopenAt = "rangeReopenAt"
    case subnetCloseAt = "rangeCloseAt"
    case subnetMaximum = "rangeMaximum"
    case ignorePercent, removalPercent, removalWindowSeconds
    case meritHalfLifeSeconds, meritMaximum

    /// The default value.
    public var standard: Int {
        switch self {
        case .ignoreAt: 50
        case .serveAgainAt: 25
        case .disconnectAt: 100
        case .readmitAt: 50
        case .banAt: 200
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
    public var summary: String {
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
        case .meritMaximum: "cap on each usefulness criterion, except bytes"
        }
    }

    /// The valid values. None makes arithmetic on nanoseconds overflow.
    public var range: ClosedRange<Int> {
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
