import Dispatch
import Foundation
import Synchronization

/// Receives requests from other terminals, one at a time, and queues them for the supervisor's loop.
///
/// `@unchecked Sendable`: `waiting` and `isEnded` are accessed only under `lock`.
final class ControlServer: @unchecked Sendable {
    /// A request whose sender waits for the reply.
    struct Pending: Sendable {
        let request: ControlRequest
        /// Sends the reply. Call it once, with nil if the cluster is shutting down.
        let answer: @Sendable (ControlReply?) -> Void
    }

    private let path: String
    private let socket: UnixSocket
    private let lock = NSLock()
    private var waiting: [Pending] = []
    private var isEnded = false

    private static let maxRequest = 16 << 20

    /// Returns nil if the socket can't be created; the cluster then runs without control.
    init?() {
        path = UnixSocket.folder + "/\(getpid())-\(UUID().uuidString.prefix(8)).sock"
        guard let socket = UnixSocket.listen(at: path) else { return nil }
        self.socket = socket
        Thread.detachNewThread { [self] in serve() }
    }

    /// Removes and returns the requests received since the last call.
    func take() -> [Pending] {
        lock.withLock {
            defer { waiting = [] }
            return waiting
        }
    }

    func end() {
        lock.withLock { isEnded = true }
        for pending in take() { pending.answer(nil) }
        unlink(path)
        shutdown(socket.descriptor, Int32(SHUT_RDWR))
    }

    private func serve() {
        while let client = socket.accept() {
            client.setTimeout(seconds: 2)
            if let line = client.readLine(atMost: Self.maxRequest),
                let request = try? JSONDecoder().decode(ControlRequest.self, from: line),
                let reply = ask(request), let answer = try? JSONEncoder().encode(reply)
            {
                client.writeLine(answer)
            }
            client.end()
        }
        socket.end()
    }

    /// Submits a request from within the cluster's own process, and returns the reply.
    ///
    /// - Throws: `control` if the cluster refuses the request, or doesn't respond.
    func reply(to request: ControlRequest) async throws(ClusterError) -> ControlReply {
        let reply = await withCheckedContinuation { continuation in
            enter(Pending(request: request) { continuation.resume(returning: $0) })
        }
        return try ControlReply.accepted(reply)
    }

    private func enter(_ pending: Pending) {
        let isOpen = lock.withLock {
            if !isEnded { waiting.append(pending) }
            return !isEnded
        }
        if !isOpen { pending.answer(nil) }
    }

    /// Waits up to 5 s for the cluster's reply; nil if there is none, or if the cluster is shutting down.
    private func ask(_ request: ControlRequest) -> ControlReply? {
        let answered = DispatchSemaphore(value: 0)
        let reply = Mutex<ControlReply?>(nil)
        enter(
            Pending(request: request) { answer in
                reply.withLock { $0 = answer }
                answered.signal()
            })
        _ = answered.wait(timeout: .now() + 5)
        return reply.withLock { $0 }
    }
}
