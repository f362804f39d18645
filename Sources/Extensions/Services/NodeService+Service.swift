public import ServiceLifecycle
import StarlingHTTP
public import StarlingNodeRPC
public import StarlingRuntime

extension NodeService: Service {
    /// Runs the node until the service group shuts down, or until `stop`. The node may already be started, as it is
    /// when a `RunningNode` was created for it.
    public func run() async throws {
        let events = events(buffering: 1)
        do throws(NodeServiceError) {
            try await start()
        } catch {
            guard case .alreadyStarted = error else { throw error }
        }
        await withTaskCancellationOrGracefulShutdownHandler {
            // The event stream ends when the node has stopped.
            for await _ in events {}
        } onCancelOrGracefulShutdown: {
            Task { await self.stop() }
        }
        await stop()
    }
}

extension RPCServer: Service {
    /// Serves requests until the service group shuts down.
    public func run() async throws {
        do throws(RPCServerError) {
            _ = try await start()
        } catch {
            guard case .alreadyStarted = error else { throw error }
        }
        // This throws if the task is cancelled, which also stops the server.
        try? await gracefulShutdown()
        await stop()
    }
}
