import EthCrypto
import NIOCore
import NIOPosix
import Primitives
import Reach

/// Keeps a node's ports forwarded, from its start to its stop.
///
/// It is `@unchecked Sendable`: the routers are used on its own thread, where calls may block, and the rest on `home`.
final class PortMapper: @unchecked Sendable {
    /// The longest time until the next renewal or attempt: a router that restarts forgets its mappings.
    private static let interval: UInt32 = 300
    private static let stopTimeout = TimeAmount.seconds(2)

    private let mapping: PortMapping
    private let ports: Ports
    /// Those that the node listens in.
    private let families: AddressFamilies
    private let nonce: [UInt8]
    private let home: any EventLoop
    private let thread = NIOThreadPool(numberOfThreads: 1)
    private let report: (ReachInput) -> Void

    private var routers: [AddressFamilies: any Router] = [:]
    private var reported: [AddressFamilies: ReachInput] = [:]
    private var timer: Scheduled<Void>?
    private var isRenewing = false
    private var isStopping = false

    /// - Parameter report: called on `home` with each change.
    init(
        _ mapping: PortMapping, ports: Ports, families: AddressFamilies, key: PrivateKey, home: any EventLoop,
        report: @escaping (ReachInput) -> Void
    ) {
        (self.mapping, self.ports, self.families, self.home, self.report) = (mapping, ports, families, home, report)
        nonce = Array(Keccak256.hash(Array("PCP nonce".utf8) + key.bytes).bytes.prefix(12))
        thread.start()
    }

    /// Asks the router after a moment, and again and again from then on.
    func renew(in delay: TimeAmount = .zero) {
        timer?.cancel()
        timer = home.scheduleTask(in: delay) { [self] in
            guard !isRenewing else { return renew(in: .seconds(1)) }
            (isRenewing, timer) = (true, nil)
            thread.runIfActive(eventLoop: home) { [self] in
                let hasIPv6 = Datagrams.globalIPv6 != nil || routers[.v6] != nil
                return ([AddressFamilies.v4] + (hasIPv6 ? [.v6] : [])).filter(families.contains).map { ($0, map($0)) }
            }.whenSuccess { self.renewed($0) }
        }
    }

    /// Removes the mappings. The future succeeds when that is done, or after `stopTimeout`.
    func stop() -> EventLoopFuture<Void> {
        isStopping = true
        timer?.cancel()
        let done = home.makePromise(of: Void.self)
        let alarm = home.scheduleTask(in: Self.stopTimeout) { done.succeed() }
        thread.runIfActive(eventLoop: home) { [self] in for router in routers.values { router.unmap(ports) } }
            .whenComplete { _ in
                self.thread.shutdownGracefully { _ in }
                alarm.cancel()
                done.succeed()
            }
        return done.futureResult
    }

    private func renewed(_ outcomes: [(AddressFamilies, (input: ReachInput, seconds: UInt32))]) {
        isRenewing = false
        guard !isStopping else { return }
        for (family, outcome) in outcomes where reported.updateValue(outcome.input, forKey: family) != outcome.input {
            report(outcome.input)
        }
        let seconds = outcomes.reduce(Self.interval) { min($0, max(1, $1.1.seconds / 2)) }
        if timer == nil { renew(in: .seconds(Int64(seconds))) }
    }

    // MARK: On the thread

    private func map(_ family: AddressFamilies) -> (input: ReachInput, seconds: UInt32) {
        if let router = routers.removeValue(forKey: family), let lease = try? lease(from: router, family) {
            return (.forwarded(lease.forwarding), lease.seconds)
        }
        var failures: [(method: Forwarding.Method, error: RouterError)] = []
        for method in methods(for: family) {
            do {
                let lease = try lease(from: router(method, family), family)
                return (.forwarded(lease.forwarding), lease.seconds)
            } catch {
                failures.append((method, error))
            }
        }
        return (.notForwarded(family, sentence(failures, family)), .max)
    }

    private func methods(for family: AddressFamilies) -> [Forwarding.Method] {
        switch mapping {
        case .any: family == .v4 ? [.pcp, .pmp, .upnp] : [.pcp, .upnp]
        case .upnp: [.upnp]
        case .pmp: family == .v4 ? [.pmp] : []
        case .pcp: [.pcp]
        case .stun: [.stun]
        }
    }

    private func router(_ method: Forwarding.Method, _ family: AddressFamilies) throws(RouterError) -> any Router {
        if case .stun(let host, let port) = mapping { return STUNServer(family, host: host, port: port) }
        // libminiupnpc would write about that to standard error.
        guard defaultGateway(family) != nil else { throw .noRoute }
        if method == .upnp { return try UPnPRouter(family) }
        if method == .pmp { return PMPRouter() }
        return PCPRouter(family, nonce: nonce)
    }

    /// Keeps the router if it forwards from the internet, and leaves nothing there otherwise.
    private func lease(from router: any Router, _ family: AddressFamilies) throws(RouterError) -> Lease {
        do throws(RouterError) {
            let lease = try router.map(ports)
            let ip = lease.forwarding.endpoint.ip
            guard family.contains(ip), !ip.isUnspecified, lease.forwarding.endpoint.port != 0 else { throw .silent }
            guard !ip.isLAN, !ip.isShared else { throw .behindNAT(ip) }
            routers[family] = router
            return lease
        } catch {
            if error != .silent { router.unmap(ports) }
            throw error
        }
    }

    private func sentence(_ failures: [(method: Forwarding.Method, error: RouterError)], _ family: AddressFamilies)
        -> String
    {
        let name = family == .v4 ? "IPv4" : "IPv6"
        if case .stun(let host, _) = mapping {
            return
                "the STUN server \(host) doesn't tell this node's \(name) address; the node learns it from other nodes"
        }
        guard !failures.isEmpty else { return "NAT-PMP doesn't know IPv6; use --nat any to open the port for it too" }
        let reasons = failures.map { "\($0.method.rawValue): \($0.error.words)" }.joined(separator: "; ")
        return
            "the router doesn't forward port \(ports.tcp) for \(name) (\(reasons)); allow that in the router, or forward "
            + "the port there by hand"
    }
}

extension IPAddress {
    /// Whether it is in 100.64.0.0/10, which providers use behind their own NATs (RFC 6598).
    fileprivate var isShared: Bool { if case .v4(let value) = self { value >> 22 == 0x191 } else { false } }
}
