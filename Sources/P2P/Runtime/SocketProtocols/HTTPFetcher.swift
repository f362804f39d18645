package import StarlingDevP2P
import Synchronization

/// Downloads over HTTP and HTTPS. All requests run concurrently on one thread, so a slow server delays no other.
///
/// It follows five redirects, and honours `SSL_CERT_FILE` and `SSL_CERT_DIR`. A request fails without a connection after
/// 15 s, after 30 s below 1,000 bytes per second, and when its task is cancelled.
package final class HTTPFetcher: Sendable {
    package typealias Failure = FetchFailure

    /// A part of a response body.
    package struct Chunk {
        /// Valid only during the call that receives the chunk.
        package let bytes: UnsafeRawBufferPointer
        /// The position in the remote file. The first chunk is at 0 if the server has ignored the range.
        package let offset: UInt64
        /// The size of the whole file, if the server has sent a Content-Length.
        package let fileLength: UInt64?
    }

    private static let partialContent: Int = 206

    private let session: CurlSession = CurlSession()

    package init() {}

    deinit { stop() }

    /// Fails the running requests and all later ones.
    package func stop() { session.stop() }

    /// Returns a body of at most `maxBytes`.
    package func get(_ url: String, maxBytes: Int) async throws(Failure) -> [UInt8] {
        try await wait { fetch(FetchRequest(url: url, range: nil, maxBytes: maxBytes), completion: $0) }.get()
    }

    /// Sends a POST request, and returns a response body of at most `maxBytes`, whatever the status is.
    /// It also honours `CURL_CA_BUNDLE`.
    package func post(
        _ body: [UInt8], to url: String, headers: [String: String], timeout: Duration, maxBytes: Int
    ) async throws(Failure) -> [UInt8] {
        let post = CurlSession.Post(body: body, headers: headers, timeout: timeout)
        return try await wait {
            fetch(FetchRequest(url: url, range: nil, maxBytes: maxBytes), post: post, completion: $0)
        }.get()
    }

    /// Passes a file from `offset` on to `receive`, on the fetcher's thread. `maxBytes` limits this response's body.
    ///
    /// - Throws: a `Failure`, or the error of `receive`.
    package func stream(
        _ url: String, from offset: UInt64 = 0, maxBytes: UInt64, receive: @escaping @Sendable (Chunk) throws -> Void
    ) async throws {
        let error: (any Error)? = await wait { completion in
            let received = Atomic<UInt64>(0)
            let transfer = CurlSession.Transfer(
                url: url, range: offset > 0 ? "\(offset)-" : nil,
                receive: { status, length, bytes in
                    let (before, after) = received.add(UInt64(bytes.count), ordering: .relaxed)
                    guard max(after, length ?? 0) <= maxBytes else { throw Self.tooLong(maxBytes) }
                    let start = status == Self.partialContent ? offset : 0
                    try receive(Chunk(bytes: bytes, offset: start + before, fileLength: length.map { start + $0 }))
                }, completion: completion)
            session.start(transfer)
            return transfer
        }
        if let error { throw error }
    }

    /// - Parameter completion: called once, on any thread.
    func fetch(
        _ request: FetchRequest, post: CurlSession.Post? = nil,
        completion: @escaping @Sendable (Result<[UInt8], Failure>) -> Void
    )
        -> CurlSession.Transfer?
    {
        guard request.range?.isEmpty != true else {
            completion(.success([]))
            return nil
        }
        let body = Mutex<[UInt8]>([])
        let range = request.range.map { "\($0.lowerBound)-\($0.upperBound - 1)" }
        let transfer = CurlSession.Transfer(url: request.url, range: range, post: post) { status, length, bytes in
            let size = max(length ?? 0, UInt64(body.withLock { $0.count } + bytes.count))
            // A server may ignore the Range header. Its response is still right if the range is the whole file.
            if let range = request.range, status != Self.partialContent, range.lowerBound > 0 || size > range.upperBound
            {
                throw Failure(status: status, "the server doesn't support range requests")
            }
            guard size <= request.maxBytes else { throw Self.tooLong(request.maxBytes) }
            let part = Array(bytes)
            body.withLock { body in
                if body.isEmpty { body.reserveCapacity(Int(size)) }
                body += part
            }
        } completion: { error in
            let bytes = body.withLock { exchange(&$0, with: []) }
            completion(error.map { .failure($0 as? Failure ?? Failure("\($0)")) } ?? .success(bytes))
        }
        session.start(transfer)
        return transfer
    }

    func cancel(_ transfer: CurlSession.Transfer) { session.cancel(transfer) }

    /// Waits for the completion of the transfer that `start` returns, and passes the task's cancellation on to it.
    private func wait<Value: Sendable>(
        _ start: (_ completion: @escaping @Sendable (Value) -> Void) -> CurlSession.Transfer?
    ) async -> Value {
        let running = Mutex<CurlSession.Transfer?>(nil)
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                guard let transfer = start({ continuation.resume(returning: $0) }) else { return }
                running.withLock { $0 = transfer }
                if Task.isCancelled { cancel(transfer) }
            }
        } onCancel: {
            if let transfer = running.withLock({ $0 }) { cancel(transfer) }
        }
    }

    private static func tooLong(_ maxBytes: some BinaryInteger) -> Failure {
        Failure("the response has more than \(maxBytes) bytes")
    }
}
