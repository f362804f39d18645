import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingDevP2P
import StarlingNAT
import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime

/// The options of `starling node` for NAT traversal and proxies (docs/guides/nat.md).
struct ReachFlags: ParsableArguments {
    @Option(
        "nat", value: "method",
        help: """
            NAT traversal method. any, upnp, pmp or pcp request a port mapping from the router; pmp:<ip> and \
            pcp:<ip> set the router's address. stun:<host>[:<port>] gets the external address from a STUN server. \
            extip:<ip>, or extip:<ip>,<ip> for IPv4 and IPv6, sets it explicitly. none advertises the address that \
            ten other nodes report; until then, --addr or an address at which nodes have reached this one.
            """)
    var nat = "none"

    @Flag("no-hole-punching", help: "Disable hole punching and relayed connections to nodes that peers introduce.")
    var isWithoutHolePunching = false

    @Flag("relay", help: "Relay traffic between peers that can't connect directly, up to 2 GiB per hour.")
    var relay = false

    @Option(
        "proxy", value: "url",
        help: """
            SOCKS5 proxy for all outbound connections and peer name resolution, such as Tor at socks5://127.0.0.1:9050. Needs \
            --nodiscover and --addr 127.0.0.1. To log in, use socks5://USER:PASSWORD@HOST:PORT.
            """)
    var proxy: String?

    @Flag(
        "proxy.reveal",
        help: "Start with --proxy even if discovery, the listener or DNS reveal this machine's IP address.")
    var reveals = false

    @Flag(
        "private-transactions",
        help: "Send local transactions to one outbound peer first, to hide that they originate from this node.")
    var hasPrivateTransactions = false

    /// Whether the node hides its address behind a proxy, and so must not query DNS for the network's node list.
    var hidesAddress: Bool { proxy != nil && !reveals }

    /// Applies the options. Call it after the listen address, discovery and the peer sources are set.
    func apply(to configuration: inout NodeServiceConfiguration) throws {
        let listening = IPAddress(configuration.bindHost)
        configuration.node.advertisedIP = listening.flatMap { $0.isUnspecified ? nil : $0 } ?? .loopback
        configuration.node.addresses.learned = .all
        try setAddresses(in: &configuration)
        let isLocal = listening?.isLoopback ?? (configuration.bindHost == "localhost")
        if let proxy { try setProxy(proxy, isLocal: isLocal, in: &configuration) }
        guard proxy != nil || !reveals else { throw SetupError("--proxy.reveal needs --proxy") }
        guard isLocal || proxy != nil else {
            var options = ReachOptions()
            (options.punchesHoles, options.relays) = (!isWithoutHolePunching, relay)
            configuration.node.reach = options
            return
        }
        guard let option = relay ? "--relay" : configuration.portMapping.map({ _ in "--nat \(nat)" }) else { return }
        throw SetupError(
            proxy != nil
                ? "\(option) and --proxy are mutually exclusive"
                : "\(option) needs a node that others can reach, but this one listens on \(configuration.bindHost); add --addr ::"
        )
    }

    private func setAddresses(in configuration: inout NodeServiceConfiguration) throws {
        let stun = nat.hasPrefix("stun:") ? Self.server(nat.dropFirst(5), port: 3478) : nil
        configuration.portMapping = try routerMapping() ?? stun.map { .stun(host: $0.host, port: $0.port) }
        guard nat != "none", configuration.portMapping == nil else { return }
        let texts = nat.hasPrefix("extip:") ? HTTPOptions.list(String(nat.dropFirst(6))) : []
        let addresses = texts.compactMap { IPAddress($0) }
        let families = Set(addresses.map { AddressFamilies(of: $0) })
        guard !addresses.isEmpty, addresses.count == texts.count, addresses.count == families.count else {
            throw SetupError(
                "--nat \(nat) is not supported; use none, any, upnp, pmp[:IP], pcp[:IP], stun:HOST, or an IPv4 address, "
                    + "an IPv6 address or one of each, such as extip:203.0.113.7,2001:db8::7")
        }
        configuration.node.advertisedIP = addresses.first { $0.isV4 } ?? addresses[0]
        configuration.node.addresses.ipv6 = addresses.count == 2 ? addresses.first { !$0.isV4 } : nil
        configuration.node.addresses.learned.subtract(AddressFamilies(families))
    }

    /// Parses the port mapping methods of `--nat`, with go-ethereum's spellings; nil for any other value.
    private func routerMapping() throws(SetupError) -> PortMapping? {
        let parts: [Substring] = nat.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        let gateway: IPAddress? = parts.dropFirst().first.flatMap { IPAddress(String($0)) }
            .flatMap { $0.isUnspecified || $0.isMulticast ? nil : $0 }
        switch parts[0].lowercased() {
        case "any", "auto", "on": return parts.count == 1 ? .any : nil
        case "upnp": return parts.count == 1 ? .upnp : nil
        case "pmp", "natpmp", "nat-pmp":
            guard parts.count == 1 || gateway?.isV4 == true else {
                throw SetupError("--nat \(nat): give the router's IPv4 address, such as pmp:192.168.1.1")
            }
            return .pmp(gateway: gateway)
        case "pcp":
            guard parts.count == 1 || gateway != nil else {
                throw SetupError("--nat \(nat): give the router's IP address, such as pcp:192.168.1.1")
            }
            return .pcp(gateway: gateway)
        default: return nil
        }
    }

    /// Parses the value of `--proxy`. Errors don't quote the URL, because it may contain a password.
    static func parseProxy(_ url: String) throws(SetupError) -> SOCKSProxy {
        let rest: Substring? = ["socks5://", "socks5h://"].first(where: url.hasPrefix).map { url.dropFirst($0.count) }
        let parts: [Substring] = rest?.split(separator: "@", omittingEmptySubsequences: false) ?? []
        guard let (host, port) = parts.last.flatMap({ server($0, port: 1080) }) else {
            throw SetupError(
                "--proxy: use socks5://HOST:PORT or socks5://USER:PASSWORD@HOST:PORT, such as socks5://127.0.0.1:9050")
        }
        var proxy: SOCKSProxy = SOCKSProxy(host: host, port: port)
        guard parts.count > 1 else { return proxy }
        let login: [String] = parts[0].split(separator: ":", maxSplits: 1).compactMap(\.removingPercentEncoding)
        proxy.credentials = login.count == 2 ? SOCKSProxy.Credentials(user: login[0], password: login[1]) : nil
        guard parts.count == 2, proxy.credentials != nil else {
            throw SetupError(
                "--proxy: the user name and the password must each have 1 to 255 bytes, with @, : and % percent-encoded"
            )
        }
        return proxy
    }

    private func setProxy(_ url: String, isLocal: Bool, in configuration: inout NodeServiceConfiguration) throws {
        configuration.proxy = try Self.parseProxy(url)
        configuration.connectionLimits.allowForProxy()
        let node = configuration.node
        let leaks: [(isOpen: Bool, what: String, remedy: String)] = [
            (node.discoveryEnabled, "discovery", "add --nodiscover"),
            (!isLocal, "the listener", "add --addr 127.0.0.1"),
            (!node.peerSources.nodeLists.isEmpty, "DNS", "remove --dns"),
            (node.peerSources.localNetwork, "multicast", "remove --lan"),
            (nat != "none", "the node record", "remove --nat"),
        ].filter(\.isOpen)
        guard leaks.isEmpty || reveals else {
            throw SetupError(
                "--proxy doesn't hide this machine's address from \(leaks.map(\.what).joined(separator: " and ")): "
                    + "\(leaks.map(\.remedy).joined(separator: ", ")); or allow that with --proxy.reveal")
        }
    }

    /// Reads `host`, `host:port`, `[ipv6]:port` or an IPv6 address.
    private static func server(_ text: Substring, port usual: UInt16) -> (host: String, port: UInt16)? {
        let text = String(text.hasSuffix("/") ? text.dropLast() : text)
        if let endpoint = Endpoint(text) { return endpoint.port == 0 ? nil : (endpoint.ip.description, endpoint.port) }
        if let ip = IPAddress(text) { return (ip.description, usual) }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, (1...253).contains(parts[0].utf8.count),
            parts[0].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }),
            let port = parts.count == 2 ? UInt16(parts[1]) : usual, port > 0
        else { return nil }
        return (String(parts[0]), port)
    }
}
