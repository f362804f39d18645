import NIOCore
package import StarlingDevP2P
import StarlingNodeCore

/// Sends commands to a running node with one thread hop each way.
///
/// `NodeService.ask` takes two more: it is isolated, so a reply resumes its caller on the node's event loop first.
package struct CommandSender: Sendable {
    private let service: NodeService

    package init(_ service: NodeService) { self.service = service }

    /// Sends a command that carries a reply handle, and waits for the reply.
    ///
    /// - Throws: `notRunning`; `noSuchCapability`.
    package func ask<Command: Sendable, Answer: Sendable>(
        _ name: CapabilityName, _ command: (ReplyTo<Answer>) -> Command
    ) async throws(NodeServiceError) -> Answer {
        let result: Result<Answer, NodeServiceError> = await withCheckedContinuation { continuation in
            let command = command(ReplyTo { continuation.resume(returning: .success($0)) })
            service.home.execute { [service] in
                service.assumeIsolated { service in
                    do throws(NodeServiceError) {
                        try service.running(name).handle(.command(name, command))
                    } catch {
                        continuation.resume(returning: .failure(error))
                    }
                }
            }
        }
        return try result.get()
    }
}
