import ArgumentParser
import StarlingDevP2P
import StarlingEthNode
import StarlingNodeCore
import StarlingStorage

/// An invariant that `replay --check` tests at each step, from the events of a single node.
enum ReplayCheck: String, CaseIterable, ExpressibleByArgument {
    case noOffence = "no-offence"
    case noReorganization = "no-reorg"
    case noRefusedBlock = "no-refused-block"
    case noFailure = "no-failure"

    /// Describes how an event violates the invariant; nil if it doesn't.
    func breach(by event: NodeEvent) -> String? {
        switch (self, event, event.event(of: EthNode.self)) {
        case (.noOffence, .offence(let peer, let offence), _): "peer \(peer) is penalized for \(offence.rawValue)"
        case (.noReorganization, _, .newHead(let head, let dropped)?) where dropped > 0:
            "head \(head.number) reverts \(dropped) of the chain's blocks"
        case (.noRefusedBlock, _, .blockRejected(let number, _, let why)?): "block \(number) is refused: \(why)"
        case (.noFailure, _, .failed(let why)?), (.noFailure, _, .sealingFailed(let why)?),
            (.noFailure, _, .stateStopped(let why)?):
            why
        default: nil
        }
    }
}
