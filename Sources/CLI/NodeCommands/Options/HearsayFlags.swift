import ArgumentParser
import StarlingCommandSupport
import StarlingGenesis
import StarlingNodeCore
import StarlingNodeLists

/// The options of `starling node` for peer discovery through DNS node lists (EIP-1459) and multicast DNS.
struct HearsayFlags: ParsableArguments {
    @Option(
        "dns", value: "url",
        help: "DNS node list for peer discovery: enrtree://KEY@DOMAIN (EIP-1459). Can be repeated. Default: the "
            + "network's list, unless --nodiscover is set.")
    var dns: [String] = []

    @Flag("no-dns", help: "Disable the network's DNS node list.")
    var isWithoutDNS = false

    @Flag(
        "lan",
        help: """
            Find nodes on the local network by multicast DNS, and announce this node there. With --addr, only on the \
            interface that has the address.
            """)
    var lan = false

    /// Whether `--dns` or `--lan` is set.
    var isGiven: Bool { !dns.isEmpty || lan }

    func validate() throws {
        guard !isWithoutDNS || dns.isEmpty else {
            throw ValidationError("--dns and --no-dns are mutually exclusive")
        }
        _ = try lists()
    }

    private func lists() throws -> [NodeListURL] {
        try dns.map { text in
            do throws(NodeListError) { return try NodeListURL(text) } catch { throw ValidationError("--dns: \(error)") }
        }
    }

    /// - Parameter isDiscovering: whether the node takes part in discovery.
    func options(for network: NetworkDefinition, isDiscovering: Bool) throws -> PeerSourceOptions {
        var options = PeerSourceOptions()
        options.localNetwork = lan
        options.nodeLists = try lists()
        if dns.isEmpty, !isWithoutDNS, isDiscovering { options.nodeLists = network.nodeLists }
        return options
    }
}
