import CCurl
import NIOPosix
import StarlingDevP2P
import Synchronization

/// A thread that runs HTTP transfers concurrently with libcurl's multi interface, until `stop`.
final class CurlSession: Sendable {
    /// The contents of a POST request. It follows no redirect, and its response has a body whatever the status is.
    struct Post: Sendable {
        let body: [UInt8]
        let headers: [String: String]
        let timeout: Duration
    }

    /// A request. It is `@unchecked Sendable`: only the session's thread uses its variables.
    final class Transfer: @unchecked Sendable {
        typealias Receiver = @Sendable (_ status: Int, _ length: UInt64?, UnsafeRawBufferPointer) throws -> Void

        fileprivate let url: String
        fileprivate let range: String?
        fileprivate let post: Post?
        fileprivate let receive: Receiver
        fileprivate let completion: @Sendable ((any Error)?) -> Void
        fileprivate var handle: OpaquePointer?
        fileprivate var error: (any Error)?

        /// `receive` gets the body of a successful response. `completion` is called exactly once, and last.
        init(
            url: String, range: String?, post: Post? = nil, receive: @escaping Receiver,
            completion: @escaping @Sendable ((any Error)?) -> Void
        ) {
            self.url = url
            self.range = range
            self.post = post
            self.receive = receive
            self.completion = completion
        }

        fileprivate func start(in session: UnsafeMutableRawPointer, _ context: UnsafeMutableRawPointer) {
            guard let post else {
                return handle = starling_curl_start(session, url, range, nil, CurlSession.receiver, context)
            }
            // An empty array has no address.
            handle = (post.body + [0]).withUnsafeBytes { body in
                post.headers.map { "\($0): \($1)\0" }.joined().withCString { headers in
                    guard let start = body.baseAddress else { return nil }
                    var contents = starling_curl_post(
                        body: start, length: post.body.count, headers: headers,
                        timeout_ms: max(1, Int(post.timeout / .milliseconds(1))))
                    return starling_curl_start(session, url, range, &contents, CurlSession.receiver, context)
                }
            }
        }
    }

    /// It is `@unchecked Sendable`: other threads use the handle only to wake it, and hold the lock meanwhile.
    private struct Mailbox: @unchecked Sendable {
        var handle: UnsafeMutableRawPointer?
        var started: [Transfer] = []
        var cancelled: [Transfer] = []
        /// Why the session accepts no more transfers.
        var refusal: FetchFailure?
    }

    private static let loadProblem: String? = starling_curl_load().map { String(cString: $0) }
    private static let cancellation: FetchFailure = FetchFailure("the download was cancelled")

    private let mailbox: Mutex<Mailbox> = Mutex(Mailbox())

    init() {
        let thread = NIOThreadPool(numberOfThreads: 1)
        thread.start()
        thread.submit { _ in
            self.run()
            thread.shutdownGracefully { _ in }
        }
    }

    func start(_ transfer: Transfer) {
        if let refusal = post({ $0.started.append(transfer) }) { transfer.completion(refusal) }
    }

    func cancel(_ transfer: Transfer) { _ = post { $0.cancelled.append(transfer) } }

    func stop() { _ = post { $0.refusal = Self.cancellation } }

    private func post(_ change: @Sendable (inout Mailbox) -> Void) -> FetchFailure? {
        mailbox.withLock { mailbox in
            if let refusal = mailbox.refusal { return refusal }
            change(&mailbox)
            if let handle = mailbox.handle { starling_curl_wake(handle) }
            return nil
        }
    }

    private func takeMail() -> Mailbox {
        mailbox.withLock { exchange(&$0, with: Mailbox(handle: $0.handle, refusal: $0.refusal)) }
    }

    private func run() {
        let opened = Mailbox(handle: Self.loadProblem == nil ? starling_curl_session_new() : nil)
        guard let session = opened.handle else {
            let failure = FetchFailure(Self.loadProblem ?? "libcurl can't create a session", needsSetup: true)
            _ = post { $0.refusal = failure }
            for transfer in takeMail().started { transfer.completion(failure) }
            return
        }
        defer { starling_curl_session_free(session) }
        _ = post { $0.handle = opened.handle }
        var running: [UnsafeMutableRawPointer: Transfer] = [:]
        func end(_ transfer: Transfer, _ failure: FetchFailure?) {
            guard running.removeValue(forKey: Unmanaged.passUnretained(transfer).toOpaque()) != nil else { return }
            if let handle = transfer.handle { starling_curl_end(session, handle) }
            transfer.completion(transfer.error ?? failure)
        }
        while true {
            let mail = takeMail()
            for transfer in mail.started {
                let context = Unmanaged.passUnretained(transfer).toOpaque()
                running[context] = transfer
                transfer.start(in: session, context)
                if transfer.handle == nil { end(transfer, FetchFailure("libcurl can't start the request")) }
            }
            for transfer in mail.refusal == nil ? mail.cancelled : Array(running.values) {
                end(transfer, Self.cancellation)
            }
            guard mail.refusal == nil else { return }
            starling_curl_run(session)
            var status = 0
            var problem: UnsafePointer<CChar>?
            var isUntrusted = false
            while let context = starling_curl_next_finished(session, &status, &problem, &isUntrusted),
                let transfer = running[context]
            {
                // After a redirect, the problem concerns its target.
                let isRefused = transfer.post == nil && status >= (problem == nil ? 300 : 400)
                let variable = transfer.post == nil ? "SSL_CERT_FILE" : "CURL_CA_BUNDLE"
                let remedy = isUntrusted ? "; set \(variable) to the server's CA certificate" : ""
                let failure = problem.map { FetchFailure(String(cString: $0) + remedy, needsSetup: isUntrusted) }
                end(transfer, isRefused ? .http(status) : failure)
            }
        }
    }

    private static var receiver: starling_curl_receiver {
        { context, status, length, bytes, count in
            let transfer = Unmanaged<Transfer>.fromOpaque(context).takeUnretainedValue()
            do {
                guard status < 300 || transfer.post != nil else { throw FetchFailure.http(status) }
                try transfer.receive(
                    status, UInt64(exactly: length), UnsafeRawBufferPointer(start: bytes, count: count))
            } catch {
                transfer.error = error
            }
            return transfer.error == nil
        }
    }
}

extension FetchFailure {
    fileprivate static func http(_ status: Int) -> FetchFailure {
        FetchFailure(status: status, "HTTP status \(status)")
    }
}
