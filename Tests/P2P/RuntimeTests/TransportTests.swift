import StarlingAdmission
import StarlingBrowserPeers
import StarlingDevP2P
import StarlingEthCrypto
import StarlingFaults
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingQUIC
import Testing

@testable import StarlingRuntime

@Suite(
    "Whole nodes over QUIC", .timeLimit(.minutes(1)),
    .enabled(if: QUICTransport.unavailability == nil, Comment(rawValue: QUICTransport.unavailability ?? "")))
struct TransportTests {
    /// Starts two nodes with QUIC, and stops them after `body`.
    private func withNodes(
        _ capability: Counting = Counting(count: 10),
        _ change: (Int, inout NodeServiceConfiguration) -> Void = { _, _ in },
        body: (_ dialer: NodeService, _ listener: NodeService) async throws -> Void
    ) async throws {
        let nodes = try (0..<2).map { index in
            try TestNode.service(index) {
                $0.transports = [QUICTransport(port: 0)]
                change(index, &$0)
            }
        }
        var failure: (any Error)?
        do {
            for node in nodes {
                try await node.register(capability)
                try await node.start()
            }
            try await body(nodes[0], nodes[1])
        } catch {
            failure = error
        }
        for node in nodes { await node.stop() }
        if let failure { throw failure }
    }

    private func transports(of node: NodeService) async throws -> [String] {
        let snapshot = try await node.snapshot
        return snapshot.peers.map { snapshot.sockets.transport(of: $0.peer) }
    }

    /// More than the flow control windows and the outboxes hold, both ways at once.
    @Test func bothEndsFloodEachOther() async throws {
        try await withNodes(Counting(count: 300, size: 1 << 17, window: 88)) { dialer, listener in
            let streams = [dialer.events(), listener.events()]
            try await dialer.addPeer(TestNode.contact(listener))
            for events in streams { #expect(try await events.counted() == .complete(300)) }
            for node in [dialer, listener] { #expect(try await transports(of: node) == ["quic"]) }
        }
    }

    @Test(arguments: ["qh", "quic"]) func anOutdatedRecordFallsBackToTCPWithoutAnOffence(entry: String) async throws {
        try await withNodes { dialer, listener in
            var contact = try await TestNode.contact(listener)
            var draft = NodeRecordDraft(try #require(contact.record))
            // Nothing listens on the UDP port with the number of the TCP port.
            if entry == "qh" {
                draft.set("qh", bytes: Hash32.zero.bytes)
            } else {
                draft.set("quic", integer: UInt64(contact.tcpPort))
            }
            contact.record = try draft.signed(seq: 1, by: listener.configuration.node.key)
            let events = dialer.events()
            try await dialer.addPeer(contact)
            #expect(try await events.counted() == .complete(10))
            let snapshot = try await dialer.snapshot
            #expect(try await transports(of: dialer) == ["tcp"] && snapshot.sockets.failedTransportDials == 1)
            #expect(snapshot.peers.allSatisfy { ($0.reputation?.score ?? 0) >= 0 })
        }
    }

    @Test func aBrowserPortWithoutSlotsForTabsIsRefused() async throws {
        let node = try TestNode.service(0) { $0.transports = [BrowserTransport(port: 0) { [] }] }
        let error = await #expect(throws: NodeServiceError.self) { try await node.start() }
        #expect(error?.description.contains("browsers") == true)
        await node.stop()
    }

    @Test func admissionAppliesToQUIC() async throws {
        var rules = AdmissionRules()
        rules.allowlist = Allowlist([])
        try await withNodes(Counting(count: 10)) { index, configuration in
            if index == 1 { configuration.node.admission = AdmissionOptions(policy: rules, network: .zero) }
        } body: { dialer, listener in
            let events = listener.events()
            try await dialer.addPeer(TestNode.contact(listener))
            let reason = try await events.first {
                if case .connectionRefused(_, let reason) = $0 { reason } else { nil }
            }
            #expect(reason.contains("allowlist"))
            #expect(try await dialer.snapshot.sockets.failedTransportDials == 0)
            #expect(try await listener.snapshot.peers.isEmpty)
        }
    }

    /// Lower bounds of the time only: a slow machine may take longer.
    @Test(arguments: [true, false]) func uploadLimitsAndFaultsApplyToQUIC(isLimited: Bool) async throws {
        let (board, limit) = (FaultBoard(), try #require(UploadLimit(bytesPerSecond: 500_000)))
        try await withNodes(Counting(count: 8, size: 1 << 17, window: 6)) { index, configuration in
            guard index == 0 else { return }
            if isLimited { configuration.node.uploadLimits = [limit] } else { configuration.faults = board }
        } body: { dialer, listener in
            let (contact, events) = (try await TestNode.contact(listener), listener.events())
            var (processFaults, link) = (ProcessFaults(), ProcessFaults.Link())
            link.outbound.delay = 0.4
            processFaults.links[Int(contact.tcpPort)] = link
            board.set(processFaults)
            let began = ContinuousClock.now
            try await dialer.addPeer(contact)
            #expect(try await events.counted() == .complete(8))
            #expect(ContinuousClock.now - began > .seconds(0.95))
            #expect(try await transports(of: dialer) == ["quic"])
        }
    }
}
