import StarlingPrimitives
import StarlingRuntime

/// A host name and a port. The name is resolved in the background, because it may have no address yet, or get another one.
package struct NamedEndpoint: Hashable, Sendable {
    private static let interval: Duration = .seconds(60)

    let host: String
    let port: UInt16

    package init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }

    /// Resolves the name until the task is cancelled, and reports the first result and each different one.
    func watch(_ report: (_ endpoints: [Endpoint], _ isFirst: Bool) async -> Void) async {
        var last: Set<IPAddress>?
        var pause = Duration.seconds(1)
        repeat {
            let addresses = await HostResolver.unqueued.addresses(host)
            guard !Task.isCancelled else { return }
            if Set(addresses) != last { await report(addresses.map { Endpoint(ip: $0, port: port) }, last == nil) }
            last = Set(addresses)
            pause = addresses.isEmpty ? min(pause * 2, Self.interval / 4) : Self.interval
        } while (try? await Task.sleep(for: pause)) != nil
    }
}
