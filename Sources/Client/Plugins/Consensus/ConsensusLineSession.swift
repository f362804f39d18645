import StarlingEngines
import StarlingRuntime

/// One connection to a plugin that implements a complete consensus engine (docs/specs/consensus-plugin.md).
///
/// The session forwards JSON lines between the plugin and the node's engine, which validates responses and enforces the timeout.
struct ConsensusLineSession: Sendable {
    let service: NodeService
    let stream: PluginTransport<PluginLineCodec>.Stream

    static func transport(path: String) -> PluginTransport<PluginLineCodec> {
        PluginTransport(path: path, codec: PluginLineCodec(maxBytes: ProgramLimits.maxLineBytes))
    }

    /// Runs until the plugin closes the connection.
    ///
    /// - Throws: `PluginError.failed` if the node rejects the plugin.
    func run() async throws {
        try await call(.attach)
        do {
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    while case .string(let event) = try await call(.event) { try await stream.send(Array(event.utf8)) }
                }
                group.addTask {
                    try await stream.receive { try await call(.answer, [.string(String(decoding: $0, as: UTF8.self))]) }
                }
                let result: Result<Void, any Error>? = await group.nextResult()
                group.cancelAll()
                // Detaching completes the pending call for the next event.
                _ = try? await call(.detach)
                try result?.get()
            }
        } catch let error as PluginError {
            stream.sendWithoutWaiting(ProgramFault("\(error)").lastLine)
            throw error
        }
    }

    @discardableResult
    private func call(_ method: ProgramMethod, _ arguments: [ConsensusValue] = []) async throws -> ConsensusValue {
        switch try await service.call(ConsensusMethod(method.rawValue, ""), arguments) {
        case .success(let value): return value
        case .failure(.failed(let reason)), .failure(.argument(_, let reason)): throw PluginError.failed(reason)
        }
    }
}
