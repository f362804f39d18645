import NIOCore
import NIOPosix
import StarlingPrimitives

/// The addresses of a host, for one dial. SwiftNIO's own resolver has no timeout, and a lookup that hangs blocks all later
/// ones of its event loop.
struct DialResolver: Resolver, Sendable {
    private let addresses: EventLoopFuture<[IPAddress]>
    private let lookup: Task<Void, Never>

    init(host: String, on loop: any EventLoop) {
        let promise = loop.makePromise(of: [IPAddress].self)
        addresses = promise.futureResult
        lookup = promise.completeWithTask {
            if let ip = IPAddress(host) { [ip] } else { await HostResolver.system.addresses(host) }
        }
    }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> { query(isV4: true, port: port) }

    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        query(isV4: false, port: port)
    }

    /// A lookup that hasn't started leaves the queue.
    func cancelQueries() { lookup.cancel() }

    private func query(isV4: Bool, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses.map { $0.filter { $0.isV4 == isV4 }.map { SocketAddress(Endpoint(ip: $0, port: UInt16(port))) } }
    }
}
