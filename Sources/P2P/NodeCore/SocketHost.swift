package import StarlingDevP2P
package import StarlingSansIO

/// Runs a `SocketProtocol` as a host of the node core. A node has at most one; compose several protocols into one type.
package struct SocketHost<Hosted: SocketProtocol>: CapabilityHosting {
    package private(set) var hosted: Hosted
    private let files: any FileAccess
    package var index: Int = 0

    package init(_ hosted: Hosted, files: any FileAccess) { (self.hosted, self.files) = (hosted, files) }

    package var descriptors: [CapabilityDescriptor] { [] }
    package var eventName: CapabilityName { .sockets }
    package var peerCounts: [Int] { [] }
    package var metrics: [CapabilityMetrics] { [] }
    package var namedMetrics: [NamedMetric] { hosted.namedMetrics }
    package var deadline: Instant? { hosted.deadline }

    package func hasHandshake(at index: Int) -> Bool { false }
    package func use(of id: UInt8, at index: Int) -> MessageUse { .other }
    package func takesCommands(of name: CapabilityName) -> Bool { name == .sockets }
    package func sent(_ message: OutboundMessage) {}

    package mutating func take(_ call: HostCall, _ node: inout HostContext<any Sendable>) {
        var context = SocketContext<Hosted.Event>(now: node.now, random: node.random, files: files)
        switch call {
        case .started: hosted.handle(.started, &context)
        case .deadlineReached: hosted.handle(.deadlineReached, &context)
        case .jobCompleted(let ticket): hosted.handle(.jobCompleted(ticket: ticket), &context)
        case .commandReceived(let command):
            if case .socket(let input)? = command as? HostCommand {
                hosted.handle(input, &context)
            } else if let command = command as? Hosted.Command {
                hosted.handle(command: command, &context)
            }
        case .stopping: hosted.handle(.stopping, &context)
        case .joined, .sessionOpened, .received, .left, .writable, .topicMessage, .nodeFound, .talkRequested,
            .talkEnded, .clockSet:
            return
        }
        node.random = context.random
        for effect in context.effects { node.effects.append(.kernel(.socketRequest(effect))) }
        for job in context.jobs { node.effects.append(.run(job)) }
        for event in context.events { node.effects.append(.event(event)) }
    }
}

extension CapabilityName {
    /// The name under which a node's `SocketHost` receives and emits. It isn't advertised to peers.
    package static let sockets = CapabilityName("sockets", version: 1)
}
