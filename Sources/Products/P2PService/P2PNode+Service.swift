@_exported public import ServiceLifecycle
@_exported public import StarlingP2P

extension P2PNode: Service {
    /// Keeps a started node running until its group shuts down, or until `stop`.
    public func run() async {
        await withTaskCancellationOrGracefulShutdownHandler {
            // The events end when the node has stopped.
            for await _ in service.events(buffering: 1) {}
        } onCancelOrGracefulShutdown: {
            Task { await self.stop() }
        }
        await stop()
    }
}
