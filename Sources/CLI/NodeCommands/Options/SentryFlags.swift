import ArgumentParser
import StarlingCommandSupport
import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime

/// The options of `starling node` that hide a validator behind sentry nodes (docs/guides/sentries.md).
struct SentryFlags: ParsableArguments {
    @Option(
        "sentries", value: "enode,…", restricts: true,
        help:
            "On a validator: comma-separated enode URLs of its sentries, which become its only peers. Disables discovery "
            + "and NAT traversal, and makes --addr default to 127.0.0.1.")
    var sentries: String?

    @Option(
        "private-peers", value: "key,…",
        help:
            "On a sentry: comma-separated public keys or enode URLs of its validators. They always have a slot, and are "
            + "never revealed to other nodes.")
    var privatePeers: String?

    /// Refuses the options that would connect a hidden validator to other nodes, or reveal its address.
    func validate(_ node: NodeCommand) throws {
        _ = try privateKeys()
        guard let sentries else { return }
        guard !HTTPOptions.list(sentries).isEmpty else { throw ValidationError("--sentries needs an enode URL") }
        let conflicts: KeyValuePairs<String, Bool> = [
            "--bootnodes": node.peers.bootnodes != nil, "--staticnodes": node.peers.staticnodes != nil,
            "--trustednodes": node.peers.trustednodes != nil, "--dns": !node.hearsay.dns.isEmpty,
            "--lan": node.hearsay.lan, "--nat": node.reach.nat != "none", "--relay": node.reach.relay,
            "--private-peers": privatePeers != nil, "--browser.port": node.transports.browserPort != nil,
            "BitTorrent": node.usesTorrents,
            "--maxpeers": ![0, PeerOptions.defaultMaxPeers].contains(node.peers.maxpeers),
        ]
        guard let option = conflicts.first(where: \.value)?.key else { return }
        throw ValidationError("\(option) can't be used with --sentries: the node connects only to its sentries")
    }

    /// Call this after all other settings about peers.
    func apply(to configuration: inout NodeServiceConfiguration) throws {
        configuration.node.privatePeers = try privateKeys()
        guard sentries != nil else { return }
        configuration.trustedNodes = try NodeSetup.dialableNodes(sentries, "--sentries")
        configuration.node.hide(behind: configuration.trustedNodes)
    }

    private func privateKeys() throws -> [PublicKey] {
        try HTTPOptions.list(privatePeers ?? "").map { text in
            guard let key = KeyName.publicKey(text) else {
                throw ValidationError(
                    "--private-peers: use public keys or enode URLs; see '\(Program.name) key show FILE'")
            }
            return key
        }
    }
}
