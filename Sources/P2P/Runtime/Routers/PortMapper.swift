import NIOCore
import NIOPosix
import StarlingEthCrypto
import StarlingNAT
import StarlingPrimitives

/// Keeps a node's ports forwarded in one address family, from its start to its stop. Each family has its own thread,
/// so that a router that ignores IPv6 requests doesn't delay the renewal of an IPv4 lease.
///
/// It is `@unchecked Sendable`: `lease` is used on its own thread, where calls may block, and the rest on `home`.
final class PortMapper: @unchecked Sendable {
    private static let stopTimeout = TimeAmount.seconds(2)

    private let home: any EventLoop
    private let thread = NIOThreadPool(numberOfThreads: 1)
    private let report: (ReachInput) -> Void

    private var lease: PortLease
    private var reported: ReachInput?
    private var timer: Scheduled<Void>?
    private var isRenewing = false
    private var isStopping = false

    /// - Parameter report: called on `home` with each change.
    init(
        _ mapping: PortMapping, ports: Ports, family: AddressFamilies, key: PrivateKey, home: any EventLoop,
        report: @escaping (ReachInput) -> Void
    ) {
        self.home = home
        self.report = report
        let nonce = Array(Keccak256.hash(Array("PCP nonce".utf8) + key.bytes).bytes.prefix(12))
        let start = ContinuousClock.now
        let environment = PortLease.Environment(
            now: { ContinuousClock.now - start }, isApplicable: { family == .v4 || UDPClient.globalIPv6 != nil },
            gateway: { Gateway.find(family, named: mapping.gateway) },
            router: { (method: Forwarding.Method, gateway: Gateway?) throws(RouterError) -> any Router in
                try mapping.router(method, family, at: gateway, nonce: nonce)
            })
        lease = PortLease(mapping, family: family, ports: ports, environment: environment)
        thread.start()
    }

    /// Refreshes the mapping after `delay`, and periodically from then on.
    func renew(in delay: TimeAmount = .zero) {
        timer?.cancel()
        timer = home.scheduleTask(in: delay) { [self] in
            guard !isRenewing else { return renew(in: .seconds(1)) }
            isRenewing = true
            timer = nil
            thread.runIfActive(eventLoop: home) { [self] in lease.refresh() }.whenSuccess { self.renewed($0) }
        }
    }

    /// Removes the mappings. The future succeeds when that is done, or after `stopTimeout`.
    func stop() -> EventLoopFuture<Void> {
        isStopping = true
        timer?.cancel()
        let done = home.makePromise(of: Void.self)
        let timeoutTask = home.scheduleTask(in: Self.stopTimeout) { done.succeed() }
        thread.runIfActive(eventLoop: home) { [self] in lease.release() }
            .whenComplete { _ in
                self.thread.shutdownGracefully { _ in }
                timeoutTask.cancel()
                done.succeed()
            }
        return done.futureResult
    }

    private func renewed(_ outcome: PortLease.Outcome) {
        isRenewing = false
        guard !isStopping else { return }
        if let input = outcome.report, input != reported {
            reported = input
            report(input)
        }
        if timer == nil { renew(in: TimeAmount(outcome.delay)) }
    }
}
