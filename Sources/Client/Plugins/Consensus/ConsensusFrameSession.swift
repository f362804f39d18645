import StarlingEngines
import StarlingEthNode
import StarlingNodeCore
import StarlingRuntime
import StarlingStorage

/// One connection to a plugin that drives the `external` consensus with binary frames (docs/specs/plugin-frames.md).
struct ConsensusFrameSession: Sendable {
    /// The largest frame is a block: its transactions, plus 1 MiB for everything else.
    private static let maxFrameBytes: Int = BlockBuilder.maxTransactionBytes + (1 << 20)

    let service: NodeService
    let consensus: External
    let stream: PluginTransport<PluginFrameCodec>.Stream

    static func transport(path: String) -> PluginTransport<PluginFrameCodec> {
        PluginTransport(path: path, codec: PluginFrameCodec(maxBytes: maxFrameBytes))
    }

    /// Runs until the plugin closes the connection or the node stops.
    ///
    /// - Throws: `PluginError.failed` if the node rejects the plugin.
    func run() async throws {
        let events: AsyncStream<EthNodeEvent> = service.events(of: EthNode.self)
        try await send(.attached(consensus))
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await announceHeads(events) }
            group.addTask { try await handleRequests() }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func send(_ frame: ConsensusFrame) async throws { try await stream.send(frame.message) }

    /// Sends the current head, and then each change of the head or the sync status.
    private func announceHeads(_ events: AsyncStream<EthNodeEvent>) async throws {
        var last: ChainStatus? = try await announceHead(after: nil)
        for await event in events {
            switch event {
            case .newHead, .syncStarted, .syncFinished: last = try await announceHead(after: last)
            default: break
            }
        }
    }

    private func announceHead(after last: ChainStatus?) async throws -> ChainStatus? {
        guard let status = try await service.snapshot.chain?.status else { return last }
        let isSyncing: Bool = status.sync != nil
        if status.head.hash != last?.head.hash || isSyncing != (last?.sync != nil) {
            try await send(.head(status.head, isSyncing: isSyncing))
        }
        return status
    }

    /// Performs the plugin's requests in order.
    private func handleRequests() async throws {
        do {
            try await stream.receive { frame in
                let request: ChainRequest = try ConsensusRequest.decode(frame, for: consensus)
                if let response = try await service.request(request) { try await send(.response(response)) }
            }
        } catch let error as PluginError {
            try await send(.refused("\(error)"))
            throw error
        }
    }
}
