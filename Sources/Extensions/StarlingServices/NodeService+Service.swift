public import NodeNIO
public import NodeRPC
public import ServiceLifecycle

extension NodeService: Service {
    /// Runs the node until its group shuts down, or until `stop`. It may have been started before: `RunningNode` wants that.
    public func run() async throws {
        let events = events(buffering: 1)
        do throws(NodeServiceError) {
            try await start()
        } catch {
            guard case .alreadyStarted = error else { throw error }
        }
        await withTaskCancellationOrGracefulShutdownHandler {
            // They end when the node has stopped.
            for await _ in events {}
        } onCancelOrGracefulShutdown: {
            Task { await self.stop() }
        }
        await stop()
    }
}

extension RPCServer: Service {
    /// Answers requests until its group shuts down.
    public func run() async throws {
        do throws(RPCServerError) {
            _ = try await start()
        } catch {
            guard case .alreadyStarted = error else { throw error }
        }
        // It throws if the task was cancelled, which ends the server too.
        try? await gracefulShutdown()
        await stop()
    }
}
