import StarlingDevP2P
import StarlingDiscovery
import StarlingEthNode
import StarlingFiles
import StarlingJSONRPC
import StarlingNodeCore
import StarlingPeerBook
import StarlingRuntime
import StarlingSansIO
import StarlingStorage

/// The data from which `GET /metrics` is rendered.
struct NodeMetrics: Sendable {
    let profile: NodeProfile
    let node: NodeSnapshot
    let chain: ChainSnapshot
    let clients: ClientActivity
    let process: ProcessUsage
    /// Nil if the chain is in memory.
    let disk: DiskUsage?
    /// Unix time.
    let now: Instant

    var exposition: ExpositionText {
        var text = ExpositionText()
        addProgram(&text)
        addNode(&text)
        addPeers(&text)
        addSources(&text)
        addDiscovery(&text)
        addReach(&text)
        addCapabilities(&text)
        text.add(node.sockets.messages)
        addUpload(&text)
        addTraffic(&text)
        addChain(&text)
        addClients(&text)
        addProcess(&text)
        for metric in node.metrics {
            text.add(metric.kind == .counter ? .counter : .gauge, metric.name, metric.help, [.init(metric.value)])
        }
        return text
    }

    private func addNode(_ text: inout ExpositionText) {
        let status = chain.status
        text.add(
            .gauge, "starling_uptime_seconds", "Time since the node started.",
            [.init((now - node.status.startedAt).inSeconds)])
        text.add(.gauge, "starling_head_number", "Number of the head block.", [.init(status.head.number)])
        text.add(
            .gauge, "starling_head_timestamp_seconds", "Timestamp of the head block.",
            [.init(status.head.timestamp)])
        text.add(
            .gauge, "starling_head_max_age_seconds", "Age above which the head block counts as overdue.",
            [.init(HealthCheck(node, chain, now: now).thresholds.maxHeadAge.inSeconds)])
        if let expiry = node.credentialExpiry {
            text.add(
                .gauge, "starling_credential_expiry_timestamp_seconds",
                "Expiry of this node's invitation or stake voucher.",
                [.init(expiry)])
        }
        if let finalized = chain.finalized {
            text.add(
                .gauge, "starling_finalized_head_number", "Number of the latest finalized block.",
                [.init(finalized.number)])
        }
        text.add(
            .gauge, "starling_syncing", "1 while the node is syncing.", [.init(status.sync == nil ? 0 : 1)])
        text.add(
            .gauge, "starling_pool_transactions", "Transactions in the pool.",
            [
                .init(status.pendingCount, [("state", "pending")]),
                .init(status.queuedCount, [("state", "queued")]),
            ])
        addTransactions(&text)
    }

    private func addPeers(_ text: inout ExpositionText) {
        let inbound = node.peers.count { $0.peer.isInbound }
        text.add(
            .gauge, "starling_peers", "Connected peers, by direction.",
            [
                .init(inbound, [("direction", "inbound")]),
                .init(node.peers.count - inbound, [("direction", "outbound")]),
            ])
        let transports: [String] = node.peers.map { node.sockets.transport(of: $0.peer) }
        text.add(
            .gauge, "starling_transport_peers", "Connected peers, by transport.",
            Set(transports + ["tcp"]).sorted().map { name in
                .init(transports.count { $0 == name }, [("transport", name)])
            })
        text.add(
            .counter, "starling_transport_fallbacks_total", "Dials that failed on another transport than TCP.",
            [.init(node.sockets.failedTransportDials)])
        text.add(
            .counter, "starling_peer_decisions_total",
            "Decisions about peers by kind and reason: dials, refusals, disconnects, bans, offences.",
            node.journal.countsByReason.map { reason, count in
                .init(count, [("event", reason.kind.rawValue), ("reason", reason.label)])
            })
    }

    private func addDiscovery(_ text: inout ExpositionText) {
        let (entries, live, counters) = node.discovery
        text.add(
            .gauge, "starling_discovery_nodes", "Nodes in the discovery table, by state.",
            [.init(live, [("state", "live")]), .init(entries - live, [("state", "unverified")])])
        text.add(
            .counter, "starling_discovery_lookups_total", "Completed discovery lookups.", [.init(counters.lookups)])
        text.add(
            .counter, "starling_discovery_queries_total", "Discovery queries for nodes and records, by result.",
            [
                .init(counters.queriesAnswered, [("result", "answered")]),
                .init(counters.queriesFailed, [("result", "failed")]),
            ])
        let drops: KeyValuePairs = [
            "rateLimited": counters.rateLimited, "malformed": counters.malformed, "expired": counters.expired,
            "unsolicited": counters.unsolicited, "unproved": counters.unproved,
        ]
        text.add(
            .counter, "starling_discovery_dropped_total", "Received discovery packets that were dropped, by reason.",
            drops.map { .init($1, [("reason", $0)]) })
    }

    private func addSources(_ text: inout ExpositionText) {
        func add(_ kind: MetricFamily.Kind, _ name: String, _ help: String, _ value: (PeerSource) -> Int) {
            text.add(
                kind, "starling_source_\(name)", help,
                node.sources.map { .init(value($0), [("source", $0.kind.rawValue)]) })
        }
        add(.counter, "offered_total", "New nodes offered by the discovery source.") { $0.offered }
        add(.counter, "dialable_total", "Offered nodes that can be dialed.") { $0.dialable }
        add(.counter, "on_chain_total", "Offered nodes whose node record matches this chain.") { $0.onChain }
        add(.gauge, "useful_nodes", "Nodes that have delivered blocks or transactions as peers.") { $0.useful }
    }

    private func addCapabilities(_ text: inout ExpositionText) {
        func add(
            _ kind: MetricFamily.Kind, _ name: String, _ help: String, _ value: (CapabilityStatus) -> UInt64
        ) {
            text.add(
                kind, "starling_capability_\(name)", help,
                node.capabilities.map { .init(value($0), [("capability", $0.name.description)]) })
        }
        add(.gauge, "peers", "Connected peers that share the capability.") { UInt64($0.peerCount) }
        add(.counter, "messages_received_total", "Messages received from peers.") { $0.metrics.messagesReceived }
        add(.counter, "received_bytes_total", "Uncompressed payload bytes received from peers.") {
            $0.metrics.bytesReceived
        }
        add(.counter, "messages_sent_total", "Messages sent to peers.") { $0.metrics.messagesSent }
        add(.counter, "sent_bytes_total", "Uncompressed payload bytes sent to peers.") { $0.metrics.bytesSent }
        add(.counter, "malformed_total", "Malformed messages.") { $0.metrics.malformed }
    }

    private func addUpload(_ text: inout ExpositionText) {
        let upload = node.upload
        text.add(
            .gauge, "starling_upload_limit_bytes", "Upload limits in bytes per period, including framing.",
            upload.limits.map { .init($0.bytes, [("seconds", String(UInt64($0.period.inSeconds)))]) })
        text.add(
            .counter, "starling_upload_bytes_total", "Bytes sent including framing, by traffic class.",
            UploadClass.allCases.map { .init(upload.used($0).bytes, [("class", $0.rawValue)]) })
        text.add(
            .counter, "starling_upload_messages_total", "Capability messages sent, by traffic class.",
            UploadClass.allCases.map { .init(upload.used($0).messages, [("class", $0.rawValue)]) })
        let held = upload.heldBack
        let kinds: [(String, UInt64)] = [
            ("relay_delayed", held.relayDelayed), ("relay_dropped", held.relayDropped),
            ("block_announced_only", held.blocksAnnouncedOnly), ("request_delayed", held.requestsDelayed),
            ("answer_limited", held.answersLimited), ("answer_emptied", held.answersEmptied),
        ]
        text.add(
            .counter, "starling_upload_held_back_total",
            "Messages and responses that the upload limits have delayed, shortened or dropped.",
            kinds.map { .init($0.1, [("what", $0.0)]) })
        text.add(
            .gauge, "starling_upload_waiting_bytes",
            "Bytes queued by the upload limits, including framing.",
            [.init(upload.waitingBytes)])
        text.add(
            .gauge, "starling_upload_waiting_requests", "Peer requests queued by the upload limits.",
            [.init(upload.waitingRequests)])
    }

    private func addTraffic(_ text: inout ExpositionText) {
        let traffic = node.sockets.traffic
        let counters: [(String, String, UInt64)] = [
            ("tcp_received_bytes", "Bytes received over TCP.", traffic.bytesReceived),
            ("tcp_sent_bytes", "Bytes sent over TCP.", traffic.bytesSent),
            ("datagrams_received", "Datagrams received.", traffic.datagramsReceived),
            ("datagrams_sent", "Datagrams sent.", traffic.datagramsSent),
            ("datagrams_dropped", "Datagrams that couldn't be sent.", traffic.datagramsDropped),
            ("connections_accepted", "TCP connections accepted.", traffic.connectionsAccepted),
            ("connections_dialed", "TCP connections dialed.", traffic.connectionsDialed),
            ("dials_failed", "Dials that were refused or timed out.", traffic.dialsFailed),
            ("jobs_completed", "Jobs that worker threads have finished.", traffic.jobsCompleted),
        ]
        for (name, help, value) in counters { text.add(.counter, "starling_\(name)_total", help, [.init(value)]) }
    }
}
