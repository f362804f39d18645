import StarlingNAT
import StarlingPrimitives

/// The port mapping of one address family: obtains it, renews it, and schedules retries. Its calls block.
///
/// A mapping stays announced until its lease expires, even if renewals fail (RFC 6887, section 11.2.1).
struct PortLease {
    /// The system calls, which tests replace.
    struct Environment {
        /// A monotonic clock that keeps running while the machine sleeps.
        var now: () -> Duration
        /// Whether this machine has an address of the family that is worth a mapping.
        var isApplicable: () -> Bool
        var gateway: () -> Gateway?
        var router: (Forwarding.Method, Gateway?) throws(RouterError) -> any Router
    }

    /// The result of `refresh`.
    struct Outcome: Equatable {
        /// The state of the mapping; nil if there is nothing to report.
        let report: ReachInput?
        /// The time until the next `refresh`.
        let delay: Duration
    }

    private struct ActiveLease {
        let router: any Router
        let gateway: Gateway?
        let expiry: Duration
    }

    /// The longest time until the next renewal or attempt: a router that restarts forgets its mappings.
    private static let maxDelay: Duration = .seconds(300)
    private static let minDelay: Duration = .milliseconds(250)
    /// The longest time between two attempts to renew a lease.
    private static let maxRetryDelay: Duration = .seconds(15)
    /// Trying all protocols takes some seconds. With less of the lease left, only its own router is retried.
    private static let searchMargin: Duration = .seconds(30)

    private let mapping: PortMapping
    private let family: AddressFamilies
    private let ports: Ports
    private let environment: Environment
    private var active: ActiveLease?
    /// The number of consecutive failed attempts without a lease.
    private var failureCount: Int = 0

    init(_ mapping: PortMapping, family: AddressFamilies, ports: Ports, environment: Environment) {
        self.mapping = mapping
        self.family = family
        self.ports = ports
        self.environment = environment
    }

    /// Renews the mapping, or tries to obtain one.
    mutating func refresh() -> Outcome {
        guard active != nil || environment.isApplicable() else { return Outcome(report: nil, delay: Self.maxDelay) }
        let gateway = environment.gateway()
        if active?.gateway != gateway { active = nil }
        if let router = active?.router, let outcome = try? request(from: router, at: gateway) { return outcome }
        var failures: [MappingFailure.Attempt] = []
        if remaining.map({ $0 > Self.searchMargin }) ?? true {
            for method in mapping.methods(for: family) {
                do throws(RouterError) {
                    return try request(from: environment.router(method, gateway), at: gateway)
                } catch {
                    failures.append(MappingFailure.Attempt(method: method, error: error))
                }
            }
        }
        if let remaining {
            return Outcome(report: nil, delay: max(min(remaining / 4, Self.maxRetryDelay), Self.minDelay))
        }
        active = nil
        failureCount += 1
        let failure = MappingFailure(
            mapping: mapping, family: family, port: ports.tcp, gateway: gateway, attempts: failures)
        return Outcome(
            report: .notForwarded(family, failure.description),
            delay: min(.seconds(1 << min(failureCount, 9)), Self.maxDelay))
    }

    /// Removes the mapping from the router.
    mutating func release() {
        active?.router.unmap(ports)
        active = nil
    }

    /// The rest of the lease; nil if there is none.
    private var remaining: Duration? {
        active.map { $0.expiry - environment.now() }.flatMap { $0 > .zero ? $0 : nil }
    }

    /// Keeps the router if it forwards from the internet. An unusable or incomplete mapping is removed.
    private mutating func request(from router: any Router, at gateway: Gateway?) throws(RouterError) -> Outcome {
        let began = environment.now()
        do throws(RouterError) {
            let lease = try router.map(ports)
            let ip = lease.forwarding.endpoint.ip
            guard family.contains(ip), !ip.isUnspecified, lease.forwarding.endpoint.port != 0 else { throw .noResponse }
            guard !ip.isLAN else {
                active = nil
                throw .behindNAT(ip)
            }
            let lifetime = Duration.seconds(max(1, lease.seconds))
            active = ActiveLease(router: router, gateway: gateway, expiry: began + lifetime)
            failureCount = 0
            let delay = began + min(lifetime / 2, Self.maxDelay) - environment.now()
            return Outcome(report: .forwarded(lease.forwarding), delay: max(delay, Self.minDelay))
        } catch {
            if error != .noResponse, remaining == nil { router.unmap(ports) }
            throw error
        }
    }
}
