import StarlingDevP2P
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

@testable import StarlingTopics

/// A capability with one mesh, to which every peer subscribes. Only prunes have content on the wire.
private struct OneMesh: Capability {
    enum Message: CapabilityMessage, MeshControl {
        case graft
        case prune(MeshPrune)
        case other

        static let reservedIDs: UInt8 = 3

        static func graft(of topic: Int) -> Self { .graft }
        static func prune(of topic: Int, _ prune: MeshPrune) -> Self { .prune(prune) }
        static func want(_ ids: [TopicMessageID]) -> Self { .other }
        static func dontWant(_ ids: [TopicMessageID]) -> Self { .other }

        var id: UInt8 {
            switch self {
            case .graft: 0
            case .prune: 1
            case .other: 2
            }
        }

        func encode(into writer: inout RLPWriter) {
            if case .prune(let prune) = self { prune.encodeFields(to: &writer) }
        }

        init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
            var reader = RLPReader(payload)
            self = id == 0 ? .graft : (try? MeshPrune(fieldsFrom: &reader)).map { .prune($0) } ?? .other
        }
    }

    static let name = CapabilityName("mesh", version: 1)

    var mesh = TopicMesh()
    var members = MeshMembers()
    /// The peers that were sent a message in full.
    var receivers: [ConnectionID] = []
    /// The contacts that the mesh has accepted.
    var contacts: [MeshContact] = []

    mutating func started(_ node: inout CapabilityContext<Self>) { mesh.join(0) }

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        if members.join(peer, &mesh, &node) { mesh.peerSubscribed(peer.connection, to: 0, now: node.now) }
        carryOut(&node)
    }

    mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        switch message {
        case .graft: mesh.receivedGraft(0, from: peer.connection, now: node.now, random: &node.random)
        case .prune(let prune): contacts += members.received(prune, of: 0, from: peer, &mesh, &node)
        case .other: break
        }
        carryOut(&node)
    }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        mesh.deadlineReached(now: node.now, random: &node.random)
        carryOut(&node)
    }

    mutating func carryOut(_ node: inout CapabilityContext<Self>) {
        for action in mesh.takeActions() {
            if case .send(_, let connections) = action { receivers += connections }
            members.carryOut(action, &node)
        }
        node.deadline = mesh.deadline
    }
}

@Suite("The peers of a mesh")
struct MeshMembersTests {
    private let peers: [Peer] = (1...2).map { makePeer($0) }
    private var host = CapabilityHost(OneMesh(), index: 0)
    private var node = HostContext<OneMesh.Event>(now: .start, random: NodeRandom(seed: 1))

    init() {
        host.take(.started, &node)
        join(peers)
    }

    private var offences: [Offence] {
        node.effects.compactMap { if case .offence(_, let offence) = $0 { offence } else { nil } }
    }

    private var prunes: [(to: ConnectionID, contacts: [MeshContact])] {
        node.effects.compactMap { effect in
            guard case .send(let to, let sent) = effect,
                case .prune(let prune)? = try? OneMesh.Message(id: sent.id, payload: sent.rlp?[...] ?? [])
            else { return nil }
            return (to, prune.contacts)
        }
    }

    private mutating func join(_ peers: [Peer]) {
        for peer in peers { host.take(.joined(peer, index: 0), &node) }
    }

    private mutating func receive(_ message: OneMesh.Message, from peer: Peer) {
        host.take(.received(peer.connection, index: 0, id: message.id, payload: message.payload), &node)
    }

    /// Accepts a new message from the first peer.
    private mutating func relay(_ number: UInt64) {
        host.withContext(&node) { [source = peers[0].connection] capability, node in
            _ = capability.mesh.received(TopicMessageID(1, number), bytes: 3, topic: 0, from: source, now: node.now)
            capability.mesh.validated(TopicMessageID(1, number), .accept)
            capability.carryOut(&node)
        }
    }

    private mutating func wait(_ duration: Duration) {
        let end = node.now + duration
        while let deadline = host.deadline, deadline <= end {
            node.now = max(node.now, deadline)
            host.take(.deadlineReached, &node)
        }
        node.now = end
    }

    /// Adds dialed peers, all of which get into the mesh, and waits for the heartbeat that prunes the surplus.
    private mutating func overfill(with peers: [Peer]) {
        join(peers)
        for peer in peers { receive(.graft, from: peer) }
        wait(.seconds(1))
    }

    /// The peer joins when the mesh is full, so it is outside.
    @Test(arguments: [false, true]) mutating func onlyAPrivatePeerGetsMessagesOutsideTheMesh(isPrivate: Bool) {
        var outsider = makePeer(8)
        outsider.traits.isPrivate = isPrivate
        join((10..<30).map { makePeer($0) } + [outsider])
        relay(0)
        #expect(host.capability.receivers.contains(outsider.connection) == isPrivate)
    }

    @Test mutating func browserTabsGetEveryMessageAndLeaveTheMeshToNodes() {
        let tabs = (10..<40).map { makePeer(ConnectionID(rawValue: $0).markedNonTCP(isBrowser: true).rawValue) }
        join(tabs)
        receive(.graft, from: tabs[0])
        join([makePeer(3)])
        #expect(host.capability.mesh.neighbours(in: 0).map(\.rawValue) == [1, 2, 3])
        // A tab isn't told the addresses of other peers.
        #expect(prunes.map(\.to) == [tabs[0].connection] && prunes.allSatisfy(\.contacts.isEmpty))
        relay(0)
        #expect(Set(host.capability.receivers).isSuperset(of: tabs.map(\.connection)))
    }

    @Test mutating func nodesOfALocalNetworkAreNamedWithinItOnly() {
        overfill(
            with: (10..<34 as Range<UInt64>).map { number in
                makePeer(number, ip: number % 2 == 0 ? .loopback : .v4(0x0808_0000 + UInt32(number)))
            })
        let named = prunes.filter { $0.to.rawValue >= 10 && !$0.contacts.isEmpty }
        #expect(!named.isEmpty)
        for (to, contacts) in named { #expect(contacts.allSatisfy { $0.endpoint.ip.isLAN == (to.rawValue % 2 == 0) }) }
    }

    @Test mutating func contactsOfDialedPeersAreSuggestedAndTakenFromFriends() throws {
        overfill(with: (10..<30).map { makePeer($0) })
        #expect(prunes.count == 14 && prunes.allSatisfy { $0.contacts.count == 8 })
        let prune = MeshPrune(seconds: 1, contacts: try #require(prunes.first).contacts)
        receive(.prune(prune), from: peers[0])
        #expect(host.capability.contacts.isEmpty, "from a stranger")
        for number in UInt64(0)..<6 { relay(number) }
        receive(.prune(prune), from: peers[0])
        #expect(host.capability.contacts == prune.contacts)
    }

    @Test mutating func prunesThatNameNodesHaveARate() {
        let contact = MeshContact(endpoint: peers[1].endpoint, publicKey: peers[1].publicKey)
        let prune = OneMesh.Message.prune(MeshPrune(seconds: 1, contacts: [contact]))
        for _ in 0..<64 { receive(prune, from: peers[0]) }
        #expect(offences.isEmpty)
        receive(prune, from: peers[0])
        #expect(offences == [.spam])
        receive(.prune(MeshPrune(seconds: 1)), from: peers[0])
        #expect(offences == [.spam], "one that names nobody costs nothing")
        wait(.seconds(2))
        receive(prune, from: peers[0])
        #expect(offences == [.spam])
    }

    @Test func anAddressHasOneForm() {
        var writer = RLPWriter()
        writer.list { contact in
            contact.write([UInt8](repeating: 0, count: 10) + [0xff, 0xff, 127, 0, 0, 1])
            contact.write(UInt16(1))
            contact.write(PublicKey())
        }
        #expect(throws: RLPError.invalidValue) { try MeshContact(rlp: writer.bytes) }
    }
}
