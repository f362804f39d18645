import NIOCore
import StarlingPrimitives
import StarlingSansIO
import Synchronization

/// The open connections of the server, shared by its event loops.
package final class OpenConnections: Sendable {
    private struct State {
        var crowd: ConnectionCrowd
        var channels: [ConnectionCrowd.ID: any Channel] = [:]
        var nextID: ConnectionCrowd.ID = 0
        var quietUntil: Instant?
        var isEnding = false
    }

    /// Minimum time between two calls of `onFull`.
    private static let quiet = Duration.seconds(300)
    /// How long a stopping server waits for running calls.
    private static let callGrace = TimeAmount.seconds(1)
    /// How long a stopping server waits for clients to read their responses.
    private static let clientGrace = TimeAmount.seconds(5)

    private let state: Mutex<State>
    private let onFull: @Sendable () -> Void

    /// - Parameter onFull: called when a connection is evicted to admit a new one, at most every five minutes.
    package init(maxConnections: Int, maxHeldBytes: Int, onFull: @escaping @Sendable () -> Void) {
        self.onFull = onFull
        state = Mutex(State(crowd: ConnectionCrowd(maxConnections: maxConnections, maxHeldBytes: maxHeldBytes)))
    }

    /// Adds a connection, which stays until its channel closes. If there are too many, one is closed.
    func enter(_ channel: any Channel, now: Instant) -> ConnectionCrowd.ID {
        let address = channel.remoteAddress?.ipAddress.flatMap { IPAddress($0) } ?? .unspecified
        let (id, leaving, isReported) = state.withLock { state in
            state.nextID += 1
            guard !state.isEnding else { return (state.nextID, Optional(channel), false) }
            state.channels[state.nextID] = channel
            let leaving = state.crowd.enter(state.nextID, from: address, now: now)
            let isReported = leaving != nil && state.quietUntil.map { $0 <= now } ?? true
            if isReported { state.quietUntil = now + Self.quiet }
            return (state.nextID, leaving.flatMap { state.channels[$0] }, isReported)
        }
        if isReported { onFull() }
        channel.closeFuture.whenComplete { _ in self.leave(id) }
        close(leaving)
        return id
    }

    func leave(_ id: ConnectionCrowd.ID) {
        state.withLock { state in
            state.crowd.leave(id)
            state.channels[id] = nil
        }
    }

    func update(_ id: ConnectionCrowd.ID, _ use: ConnectionUse) {
        let leaving = state.withLock { state in
            state.crowd.update(id, use).flatMap { state.channels[$0] }
        }
        close(leaving)
    }

    /// Closes all connections: immediately if no request has arrived, and otherwise after the response.
    ///
    /// Calls that outlast `callGrace` are cancelled.
    package func end() async {
        let channels = state.withLock { state in
            state.isEnding = true
            return Array(state.channels.values)
        }
        guard let loop = channels.first?.eventLoop else { return }
        @Sendable func tell(_ stop: HTTPConnection.Stop) {
            for channel in channels { channel.pipeline.fireUserInboundEventTriggered(stop) }
        }
        tell(.finish)
        let steps = [
            loop.scheduleTask(in: Self.callGrace) { tell(.cancel) },
            loop.scheduleTask(in: Self.clientGrace) { for channel in channels { channel.close(promise: nil) } },
        ]
        try? await EventLoopFuture.andAllComplete(channels.map(\.closeFuture), on: loop).get()
        for step in steps { step.cancel() }
    }

    /// Closes a channel on a later tick of its event loop, because its pipeline may not be complete yet.
    private func close(_ channel: (any Channel)?) {
        channel?.eventLoop.execute { channel?.close(promise: nil) }
    }
}
