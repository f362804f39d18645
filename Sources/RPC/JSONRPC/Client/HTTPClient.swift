import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import StarlingDevP2P
import StarlingRuntime
import Synchronization

/// An HTTP client for one URL, with keep-alive connections.
///
/// URLSession isn't used because it links libcurl and two dozen more libraries, which every node would load at startup.
final class HTTPClient: Sendable {
    /// The reason why a request has no response.
    enum Failure: Error {
        case closed, timedOut, tooLarge
        /// The IPC socket can't be opened, so the request wasn't sent.
        case noSocket
    }

    static let maxResponseBytes = 64 << 20
    private static let maxIdle = 16
    /// Created by the first `https` request, which loads libcurl.
    private static let fetcher: HTTPFetcher = .init()

    private let url: URL
    private let socket: String?
    private let idle = Mutex<[any Channel]>([])

    /// - Parameter socket: the path of an IPC socket to use in place of the URL.
    init(_ url: URL, socket: String? = nil) {
        self.url = url
        self.socket = socket
    }

    deinit { for channel in idle.withLock({ $0 }) { channel.close(promise: nil) } }

    /// Returns the body of the response, regardless of its status code. A request is never retried.
    func post(_ body: [UInt8], headers: [String: String] = [:], timeout: Duration = .seconds(5)) async throws -> [UInt8]
    {
        try Task.checkCancellation()
        guard url.scheme == "http" || socket != nil else {
            return try await postWithTLS(body, headers: headers, timeout: timeout)
        }
        return try await send(head(.POST, length: body.count, headers), body, timeout: timeout)
    }

    /// Returns the body of the response to a GET request, whatever its status is. Only for `http` URLs.
    func get() async throws -> [UInt8] { try await send(head(.GET, length: 0, [:]), [], timeout: .seconds(5)) }

    private func postWithTLS(_ body: [UInt8], headers: [String: String], timeout: Duration) async throws -> [UInt8] {
        let headers = headers.merging(["Content-Type": "application/json"]) { own, _ in own }
        do {
            return try await Self.fetcher.post(
                body, to: url.absoluteString, headers: headers, timeout: timeout, maxBytes: Self.maxResponseBytes)
        } catch {
            throw error.needsSetup ? RPCClient.Failure(description: error.description) : Failure.closed
        }
    }

    private func send(_ head: HTTPRequestHead, _ body: [UInt8], timeout: Duration) async throws -> [UInt8] {
        let deadline = NIODeadline.now() + TimeAmount(timeout)
        let channel = try await connection(timeout)
        let response = channel.eventLoop.flatSubmit {
            do {
                let exchange = try channel.pipeline.syncOperations.handler(type: HTTPExchange.self)
                return exchange.send(head, body, on: channel, until: deadline)
            } catch {
                return channel.eventLoop.makeFailedFuture(Failure.closed)
            }
        }
        let answer = try await withTaskCancellationHandler {
            try await response.get()
        } onCancel: {
            channel.close(promise: nil)
        }
        idle.withLock { idle in
            if idle.count < Self.maxIdle, !Task.isCancelled {
                idle.append(channel)
            } else {
                channel.close(promise: nil)
            }
        }
        return answer
    }

    private func connection(_ timeout: Duration) async throws -> any Channel {
        while let channel = idle.withLock({ $0.popLast() }) {
            if channel.isActive { return channel }
        }
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(TimeAmount(timeout))
            .channelInitializer { [socket] channel in
                channel.eventLoop.makeCompletedFuture {
                    if socket == nil {
                        try channel.pipeline.syncOperations.addHTTPClientHandlers()
                    } else {
                        try channel.pipeline.syncOperations.addHandler(IPCCodec())
                    }
                    try channel.pipeline.syncOperations.addHandler(HTTPExchange())
                }
            }
        if let socket {
            do { return try await bootstrap.connect(unixDomainSocketPath: socket).get() } catch {
                throw Failure.noSocket
            }
        }
        let (host, port) = (url.host ?? "", url.port ?? 80)
        guard (1...65_535).contains(port) else { throw Failure.closed }
        if let address = try? SocketAddress(ipAddress: host, port: port) {
            return try await bootstrap.connect(to: address).get()
        }
        return try await bootstrap.connect(host: host, port: port).get()
    }

    private func head(_ method: HTTPMethod, length: Int, _ headers: [String: String]) -> HTTPRequestHead {
        let (host, path) = (url.host ?? "", url.path(percentEncoded: true))
        let target = (path.isEmpty ? "/" : path) + (url.query(percentEncoded: true).map { "?" + $0 } ?? "")
        var head = HTTPRequestHead(version: .http1_1, method: method, uri: target)
        head.headers = [
            "Host": (host.contains(":") ? "[\(host)]" : host) + (url.port.map { ":\($0)" } ?? ""),
            "Content-Type": "application/json", "Content-Length": "\(length)",
        ]
        if let user = url.user(percentEncoded: false) {
            let pair = Data("\(user):\(url.password(percentEncoded: false) ?? "")".utf8)
            head.headers.add(name: "Authorization", value: "Basic " + pair.base64EncodedString())
        }
        for (name, value) in headers { head.headers.replaceOrAdd(name: name, value: value) }
        return head
    }
}
