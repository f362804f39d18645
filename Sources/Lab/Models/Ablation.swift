import StarlingGossip
import StarlingTopics

/// A variant in an ablation study: `blocks/1` with one feature disabled, or gossipsub as a baseline. All send compact
/// blocks.
package enum Ablation: String, CaseIterable, Sendable {
    case gossipsub
    case gossipsubAlike = "gossipsub-alike"
    case all = "all-parts"
    case noPull = "no-pull"
    case noEarlyPush = "no-early-push"
    case noNotices = "no-notices"
    case noDistances = "no-distances"
    case noRepair = "no-repair"
    case noPrefill = "no-prefill"
    case noPublishToAll = "no-publish-to-all"
    case noMesh = "no-mesh"
    case noHeartbeatAnnouncements = "no-lazy"
    case noHurry = "no-hurry"
    case noGrowingRounds = "no-growing-rounds"
    case noScores = "no-scores"

    /// A description for the command-line help.
    package var summary: String {
        switch self {
        case .gossipsub: "gossipsub with its defaults"
        case .gossipsubAlike: "gossipsub with the degrees and lazy share of mesh"
        case .all: "blocks/1 with all features"
        case .noPull: "the mesh alone, as in earlier releases"
        case .noEarlyPush: "relaying nodes always announce, and never push early"
        case .noNotices: "no DontWant when a block arrives"
        case .noDistances: "early pushes also to regions that have the block"
        case .noRepair: "no repair symbols"
        case .noPrefill: "no prefilled transactions"
        case .noPublishToAll: "the proposer pushes to its mesh only"
        case .noMesh: "no grafts"
        case .noHeartbeatAnnouncements: "no announcements at heartbeats"
        case .noHurry: "requested blocks are also announced only at heartbeats"
        case .noGrowingRounds: "a block is requested from at most two announcers at a time"
        case .noScores: "no scores and penalties"
        }
    }

    /// The policy that this is a variant of.
    package var policy: RelayPolicy { self == .gossipsub || self == .gossipsubAlike ? .gossipsub : .mesh }

    /// A scenario in which the nodes run this variant.
    package func applied(to scenario: PropagationScenario) -> PropagationScenario {
        var scenario = scenario
        var limits = scenario.topicLimits
        scenario.form = .compact
        switch self {
        case .gossipsub, .all: break
        case .gossipsubAlike: scenario.gossipSub.adopt(limits)
        case .noPull: scenario.pullShare = 0
        case .noEarlyPush: limits.earlyHolders = 0
        case .noNotices: limits.maxNotices = 0
        case .noDistances: limits.sameDistance = 0
        case .noRepair: scenario.sendsRepair = false
        case .noPrefill: scenario.blockLimits.maxPrefilledBytes = 0
        case .noPublishToAll: scenario.publishesToAll = false
        case .noMesh: (limits.degree, limits.minDegree, limits.outboundDegree) = (0, 0, 0)
        case .noHeartbeatAnnouncements: (limits.lazyDegree, limits.lazyShare) = (0, 0)
        case .noHurry: limits.hurriesPulled = false
        case .noGrowingRounds: limits.maxAsked = limits.firstAsked
        case .noScores: (limits.maxFirstDeliveries, limits.meshFailureWeight, limits.penaltyWeight) = (0, 0, 0)
        }
        scenario.topicLimits = limits
        return scenario
    }
}

extension GossipSubParameters {
    /// Copies the parameters that both protocols share from the limits of a `TopicMesh`.
    fileprivate mutating func adopt(_ limits: TopicLimits) {
        (degree, minDegree, maxDegree) = (limits.degree, limits.minDegree, limits.maxDegree)
        (outboundDegree, lazyDegree, gossipFactor) = (limits.outboundDegree, limits.lazyDegree, limits.lazyShare)
    }
}
