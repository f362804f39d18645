public import Primitives

// Deprecated names, kept for source compatibility. Earlier releases called a subnet a range.

extension PeerRefusal {
    /// The score of the node's subnet is too high for new nodes.
    @available(*, deprecated, renamed: "subnetClosed")
    public static var rangeClosed: PeerRefusal { .subnetClosed }
}

extension PeerEvent {
    /// A subnet gets no slots for new nodes until its score has fallen.
    @available(*, deprecated, renamed: "subnetClosed(_:score:)")
    public static func rangeClosed(_ subnet: Subnet, score: Int) -> PeerEvent { .subnetClosed(subnet, score: score) }
}

extension PeerReputation {
    /// The score of the peer's subnet; nil on a local network.
    @available(*, deprecated, renamed: "subnetScore")
    public var rangeScore: Int? { subnetScore }

    /// The reputation of one peer.
    @available(*, deprecated, renamed: "init(score:parts:subnetScore:isIgnored:usefulness:isProtected:)")
    public init(
        score: Int, parts: [Part], rangeScore: Int?, isIgnored: Bool, usefulness: PeerUsefulness, isProtected: Bool
    ) {
        self.init(
            score: score, parts: parts, subnetScore: rangeScore, isIgnored: isIgnored, usefulness: usefulness,
            isProtected: isProtected)
    }
}

extension ReputationSetting {
    /// The percentage of an offence's points that its subnet gets as well.
    @available(*, deprecated, renamed: "subnetPercent")
    public static var rangePercent: ReputationSetting { .subnetPercent }
    /// The subnet score at which the subnet gets fewer slots.
    @available(*, deprecated, renamed: "subnetTightenAt")
    public static var rangeTightenAt: ReputationSetting { .subnetTightenAt }
    /// The score at which a closed subnet is open again.
    @available(*, deprecated, renamed: "subnetReopenAt")
    public static var rangeReopenAt: ReputationSetting { .subnetReopenAt }
    /// The subnet score at which new nodes from the subnet are refused.
    @available(*, deprecated, renamed: "subnetCloseAt")
    public static var rangeCloseAt: ReputationSetting { .subnetCloseAt }
    /// The highest score of a subnet.
    @available(*, deprecated, renamed: "subnetMaximum")
    public static var rangeMaximum: ReputationSetting { .subnetMaximum }
}

/// The former name of `DialFailure`.
@available(*, deprecated, renamed: "DialFailure")
public typealias Setback = DialFailure
