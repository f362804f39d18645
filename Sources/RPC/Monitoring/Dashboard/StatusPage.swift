import StarlingBlocks
import StarlingDevP2P
package import StarlingEthNode
package import StarlingJSONRPC
package import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRuntime
package import StarlingSansIO
import StarlingStorage
import StarlingSync

/// A summary of the node, which `GET /` shows to clients without JavaScript, such as text browsers and curl.
package struct StatusPage: Sendable {
    let profile: NodeProfile
    let node: NodeSnapshot
    let chain: ChainSnapshot
    let health: HealthCheck
    /// The host and port of the request.
    let authority: String
    /// The names of the enabled JSON-RPC methods. The page must not reveal more than they do, so it shows the data of
    /// `admin_nodeInfo` and of `admin_peers` only if that method is enabled.
    let methods: [String]
    let servesMetrics: Bool
    /// Unix time.
    let now: Instant

    /// Maximum number of rows in the table of peers.
    private static let maxPeers = 200

    package init(
        of access: any NodeAccess, node: NodeSnapshot, chain: ChainSnapshot, authority: String, methods: [String],
        servesMetrics: Bool, now: Instant
    ) {
        (self.profile, self.node, self.chain, self.authority) = (access.profile, node, chain, authority)
        health = HealthCheck(node, chain, of: access, now: now)
        (self.methods, self.servesMetrics, self.now) = (methods, servesMetrics, now)
    }

    package var title: String {
        let count = node.status.peerCount
        return "\(chain.status.head.number) · \(count) \(count == 1 ? "peer" : "peers") · Starling"
    }

    package var html: String {
        """
        <h1>\(profile.clientID.htmlEscaped)</h1>
        \(verdict)
        \(facts)
        \(peerTable)
        <section><h2>JSON-RPC</h2>
        <pre>curl -H 'Content-Type: application/json' http://\(authority.htmlEscaped) \\
          -d '{"jsonrpc":"2.0","id":1,"method":"eth_blockNumber","params":[]}'</pre>
        <p>\(methods.map { "<code>\($0.htmlEscaped)</code>" }.joined(separator: " "))</p></section>
        """
    }

    private var verdict: String {
        let reasons = health.reasons
        guard !reasons.isEmpty else { return #"<p class="well">Healthy.</p>"# }
        let text = reasons.joined(separator: "; ")
        return
            "<p class=\"bad\">\((text.prefix(1).uppercased() + text.dropFirst()).htmlEscaped). See the node's log for details.</p>"
    }

    private var facts: String {
        let status = chain.status
        var rows = [
            (
                "network",
                (profile.networkName.map { "\($0), " } ?? "")
                    + "chain id \(profile.config.chainID), network id \(profile.networkID)"
            ),
            ("genesis", profile.genesisHash.description),
            ("head", "block \(status.head.number), \(status.head.hash), \(Self.time(health.headAge)) old"),
        ]
        if let sync = status.sync { rows.append(("sync", "block \(sync.current) of \(sync.target)")) }
        if let warning = chain.sync.warning { rows.append(("waiting", warning)) }
        rows += chain.phases.filter { $0.kind != .blocks }.map { ($0.name, $0.description) }
        rows += [
            ("peers", "\(node.status.peerCount)"),
            ("pool", "\(status.pendingCount) pending, \(status.queuedCount) queued"),
            ("uptime", Self.time(now - node.status.startedAt)), ("sealing", profile.isSealing ? "yes" : "no"),
        ]
        if methods.contains("admin_nodeInfo") {
            let contact = node.contact
            let discovery = contact.udpPort == 0 ? "no discovery" : "UDP \(contact.udpPort) (discovery)"
            rows.append(("peers' ports", "TCP \(contact.tcpPort), \(discovery)"))
            if let address = node.sockets.listening { rows.append(("listening on", address.description)) }
            rows.append(("enode", contact.enode.description))
            rows.append(("ENR", node.status.record.description))
        }
        rows.append(("JSON-RPC", "http://\(authority)"))
        let links = ["/health"] + (servesMetrics ? ["/metrics"] : [])
        let body = rows.map { "<div><dt>\($0.0.htmlEscaped)</dt><dd>\($0.1.htmlEscaped)</dd></div>" }
        return "<dl class=\"facts\">\n\(body.joined(separator: "\n"))\n</dl>\n<p>"
            + links.map { "<a href=\"\($0)\">\($0)</a>" }.joined(separator: " &nbsp; ") + "</p>"
    }

    private var peerTable: String {
        guard methods.contains("admin_peers"), !node.peers.isEmpty else { return "" }
        let rows: [String] = node.peers.prefix(Self.maxPeers).map { status in
            let peer = status.peer
            let head: String = chain.peers[peer.connection]?.head?.number?.description ?? "-"
            let score: String = status.reputation?.score.description ?? "-"
            let cells: [String] = [
                String(peer.id.hex.prefix(8)), peer.isInbound ? "in" : "out", String(peer.clientID.prefix(64)),
                node.sockets.remoteEndpoint(of: peer).description, head, score,
            ]
            return "<tr>\(cells.map { "<td>\($0.htmlEscaped)</td>" }.joined())</tr>"
        }
        let more: Int = node.peers.count - rows.count
        let footer: String = more > 0 ? "<p>and \(more) more</p>" : ""
        let titles = ["id", "dir", "client", "address", "announced head", "score"].map { "<th>\($0)</th>" }.joined()
        return "<section><h2>Peers</h2>\n<div class=\"scroll\"><table>\n<tr>\(titles)</tr>\n"
            + "\(rows.joined(separator: "\n"))\n</table></div>\(footer)</section>"
    }

    private static func time(_ duration: Duration) -> String {
        let seconds = Int64(max(0, duration.inSeconds))
        if seconds < 120 { return "\(seconds) s" }
        if seconds < 7_200 { return "\(seconds / 60) min" }
        return seconds < 172_800 ? "\(seconds / 3_600) h" : "\(seconds / 86_400) days"
    }
}
