package import StarlingDevP2P
package import StarlingPrimitives

/// The connection of a *sidecar*, an external plugin that serves a capability, to that capability's Unix socket.
///
///     greeting --attach--> asking --granted--> attaching --the relay's attached--> serving
///         any of them --an invalid frame, or refused--> ended
///
/// The session translates the plugin's bytes into commands for the capability's `Relay`, and the relay's events into
/// bytes. If the plugin is slow, events wait in a bounded `RelayQueue`, and are encoded only when the socket is
/// writable.
package struct SidecarSession: Sendable {
    /// A command for the relay.
    package typealias Command = RelayCommand<RawMessage>

    /// The result of `receive`.
    package struct Outcome: Sendable {
        /// Commands to pass to the relay, in order.
        package internal(set) var commands: [Command] = []
        /// Whether the plugin requests to be attached: respond with `grant` or `refuse`.
        package internal(set) var wantsAttachment = false
    }

    private enum Stage: Equatable {
        case greeting
        case asking
        case attaching(UInt64)
        case serving(UInt64)
        case ended
    }

    /// The version of the protocol between the plugin and the node.
    package static let version: UInt8 = 1

    private let capability: CapabilityDescriptor
    private let own: PublicKey
    private var stage = Stage.greeting
    private var frames: SidecarFrames
    private var queue: RelayQueue<RawMessage>
    private var output: [UInt8] = []
    /// The queue's `undeliveredCount` when the session was refused.
    private var discardedCount: UInt64 = 0

    /// The session of a new connection.
    ///
    /// - Parameters:
    ///   - own: the node's public key, which is sent to the plugin.
    ///   - maxQueuedBytes: the maximum total size of the messages that are queued for the plugin.
    package init(
        _ capability: CapabilityDescriptor, own: PublicKey, maxQueuedMessages: Int = 4096,
        maxQueuedBytes: Int = 16 << 20
    ) {
        self.capability = capability
        self.own = own
        // The limit fits a payload or a text of 256 bytes, plus the largest header, that of a publish frame: the type,
        // the topic's length and the topic.
        frames = SidecarFrames(maxBytes: max(capability.limits.maxMessageBytes, 256) + 2 + Topic.maxBytes)
        queue = RelayQueue(maxMessages: maxQueuedMessages, maxBytes: maxQueuedBytes)
    }

    /// Whether the session has ended: the socket is to be closed once all bytes are written.
    package var hasEnded: Bool { stage == .ended }

    /// The number given to `grant`; nil unless the plugin is attached.
    package var attachment: UInt64? {
        switch stage {
        case .attaching(let number), .serving(let number): number
        case .greeting, .asking, .ended: nil
        }
    }

    // MARK: From the plugin

    /// Handles bytes from the plugin, in chunks of any size. Bytes after the end of the session are dropped.
    package mutating func receive(_ bytes: ArraySlice<UInt8>) -> Outcome {
        var outcome = Outcome()
        guard !hasEnded else { return outcome }
        frames.append(bytes)
        do throws(SidecarError) {
            while let frame = try frames.next() {
                try take(SidecarRequest(frame, for: capability), &outcome)
            }
        } catch {
            // If the plugin was never attached, drop its request to attach and its commands.
            if let attachment { outcome.commands.append(.detach(attachment)) } else { outcome = Outcome() }
            refuse(error)
        }
        return outcome
    }

    private mutating func take(_ request: SidecarRequest, _ outcome: inout Outcome) throws(SidecarError) {
        switch (stage, request) {
        case (.greeting, .attach(let version, let name)):
            guard version == Self.version else { throw .unsupportedVersion(version) }
            guard name == capability.name.description else { throw .otherCapability(capability.name.description) }
            stage = .asking
            outcome.wantsAttachment = true
        case (.greeting, _), (_, .attach): throw .outOfOrder
        case (_, .send(let message, let peer)): outcome.commands.append(.send(message, to: peer))
        case (_, .broadcast(let message)): outcome.commands.append(.broadcast(message))
        case (_, .report(let offence, let peer)): outcome.commands.append(.report(offence, by: peer))
        case (_, .credit(let merit, let peer)): outcome.commands.append(.credit(merit, to: peer))
        case (_, .disconnect(let peer, let reason)): outcome.commands.append(.disconnect(peer, reason))
        case (_, .subscribe(let topic)): outcome.commands.append(.subscribe(topic))
        case (_, .unsubscribe(let topic)): outcome.commands.append(.unsubscribe(topic))
        case (_, .publish(let bytes, let topic)): outcome.commands.append(.publish(bytes, on: topic))
        case (_, .judge(let id, let verdict)): outcome.commands.append(.judge(id, verdict))
        }
    }

    /// Attaches the plugin to the capability, under a number that was never used before.
    ///
    /// - Returns: the command to pass to the relay before the commands from `receive`; nil unless the plugin is waiting
    ///   to be attached.
    package mutating func grant(_ number: UInt64) -> Command? {
        guard stage == .asking else { return nil }
        stage = .attaching(number)
        SidecarNotice.attached(capability, own: own).write(to: &output)
        return .attach(number)
    }

    /// Sends the plugin the reason, and ends the session.
    package mutating func refuse(_ error: SidecarError) {
        guard !hasEnded else { return }
        stage = .ended
        discardedCount = queue.undeliveredCount
        queue = RelayQueue(maxMessages: 0, maxBytes: 0)
        SidecarNotice.refused(error.description).write(to: &output)
    }

    // MARK: To the plugin

    /// Handles an event of the relay. Events for a previously attached plugin are dropped.
    package mutating func relay(_ event: RelayEvent<RawMessage>) {
        switch (stage, event) {
        case (.attaching(let number), .attached(let granted, _)) where granted == number:
            stage = .serving(number)
            queue.append(event)
        case (.serving, .joined), (.serving, .received), (.serving, .left), (.serving, .topicMessage):
            queue.append(event)
        default: break
        }
    }

    /// Whether the relay's events go to this plugin.
    package var isServing: Bool { if case .serving = stage { true } else { false } }

    /// The number of messages that the plugin has neither been sent nor told of.
    package var undeliveredCount: UInt64 { discardedCount &+ queue.undeliveredCount }

    /// Notifies the plugin that it has missed `count` messages.
    package mutating func relayLoss(of count: UInt64) { if isServing, count > 0 { queue.lose(count) } }

    /// Whether there are bytes to write.
    package var hasBytes: Bool { !output.isEmpty || !queue.isEmpty }

    /// Removes and returns the bytes to write: whole frames, until there are at least `count` bytes or none are left.
    /// Call it when the socket is writable.
    package mutating func takeBytes(about count: Int = 1 << 16) -> [UInt8] {
        while output.count < count, let item = queue.popFirst() {
            switch item {
            case .joined(let peer): SidecarNotice.joined(peer).write(to: &output)
            case .received(let message, let peer):
                SidecarNotice.received(message, from: peer.connection).write(to: &output)
            case .left(let peer): SidecarNotice.left(peer.connection).write(to: &output)
            case .topicMessage(let message): SidecarNotice.topicMessage(message).write(to: &output)
            case .lost(let number): SidecarNotice.lost(number).write(to: &output)
            }
        }
        defer { output = [] }
        return output
    }
}
