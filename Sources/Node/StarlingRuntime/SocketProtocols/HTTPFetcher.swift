import CCurl
import NIOPosix
import StarlingSockets
import Synchronization

/// Performs HTTP downloads with libcurl, on threads of its own so that a slow server doesn't delay the node's jobs.
final class HTTPFetcher: Sendable {
    /// A libcurl handle. It is `@unchecked Sendable`: a thread removes it from `idleSessions` while it uses it.
    private final class Session: @unchecked Sendable {
        let handle: UnsafeMutableRawPointer? = starling_curl_session_new()

        deinit { if let handle { starling_curl_session_free(handle) } }
    }

    private struct Transfer {
        let fetcher: HTTPFetcher
        let maxBytes: Int
        var body: [UInt8] = []
        var isTooLong: Bool = false
    }

    private static let isLoaded: Bool = starling_curl_load()

    private let threads: NIOThreadPool = NIOThreadPool(numberOfThreads: 8)
    private let idleSessions: Mutex<[Session]> = Mutex([])
    private let isStopped: Atomic<Bool> = Atomic(false)

    init() { threads.start() }

    /// - Parameter completion: called on another thread, unless the fetcher stops first.
    func fetch(_ request: FetchRequest, completion: @escaping @Sendable (Result<[UInt8], FetchFailure>) -> Void) {
        threads.submit { state in
            if state == .active { completion(Result { () throws(FetchFailure) in try self.perform(request) }) }
        }
    }

    /// Aborts the running downloads within a second.
    func stop() {
        isStopped.store(true, ordering: .relaxed)
        threads.shutdownGracefully { _ in }
    }

    private func perform(_ request: FetchRequest) throws(FetchFailure) -> [UInt8] {
        guard Self.isLoaded else { throw FetchFailure("HTTP downloads need libcurl; install the package libcurl4") }
        let session: Session = idleSessions.withLock { $0.popLast() } ?? Session()
        guard let handle = session.handle else { throw FetchFailure("libcurl can't create a session") }
        defer { idleSessions.withLock { $0.append(session) } }
        guard request.range?.isEmpty != true else { return [] }
        var transfer: Transfer = Transfer(fetcher: self, maxBytes: request.maxBytes)
        var message: [CChar] = [CChar](repeating: 0, count: Int(CURL_MESSAGE_LENGTH))
        var status: Int = 0
        let range: String? = request.range.map { "\($0.lowerBound)-\($0.upperBound - 1)" }
        let hasSucceeded: Bool = withUnsafeMutablePointer(to: &transfer) {
            starling_curl_get(handle, request.url, range, Self.receive, $0, &status, &message)
        }
        // A server may ignore the Range header. Its response is still right if the range is the whole file.
        let isWholeFile: Bool = hasSucceeded && request.range == 0..<UInt64(transfer.body.count)
        if range != nil, status == 200, hasSucceeded || transfer.isTooLong, !isWholeFile {
            throw FetchFailure(status: status, "the server doesn't support range requests")
        }
        guard !transfer.isTooLong else { throw FetchFailure("the response has more than \(request.maxBytes) bytes") }
        guard hasSucceeded else {
            let text: String = String(decoding: message.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
            throw status >= 400 ? FetchFailure(status: status, "HTTP status \(status)") : FetchFailure(text)
        }
        return transfer.body
    }

    private static var receive: starling_curl_receiver {
        { context, bytes, count in
            let transfer: UnsafeMutablePointer<Transfer> = context.assumingMemoryBound(to: Transfer.self)
            if count > transfer.pointee.maxBytes - transfer.pointee.body.count { transfer.pointee.isTooLong = true }
            guard !transfer.pointee.isTooLong else { return false }
            transfer.pointee.body += UnsafeRawBufferPointer(start: bytes, count: count)
            return !transfer.pointee.fetcher.isStopped.load(ordering: .relaxed)
        }
    }
}
