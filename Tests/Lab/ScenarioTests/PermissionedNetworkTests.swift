import StarlingAdmission
import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingNAT
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingVirtualNetwork
import Testing

@Suite("Permissioned networks")
struct PermissionedNetworkTests {
    private let world = PermissionedNetwork(nodes: 16)
    private let invitedOnly = PermissionedNetwork.invitedOnly
    private var simulation: Simulation { world.simulation }

    private func addMembers(_ count: Int, maxPeers: Int = 25) throws -> [SimulatedNode] {
        try (0..<count).map { try world.add($0, invitedOnly, world.invitation($0)) { $0.maxPeers = maxPeers } }
    }

    /// Answers TALKREQ, and sends one to each node that discovery finds, again whenever a peer joins.
    private struct Talker: Capability {
        typealias Message = NoMessages
        typealias Event = [UInt8]
        static let name = CapabilityName("talker", version: 1)
        static let talkProtocols = ["talker"]
        private var found: [NodeContact] = []

        mutating func nodeFound(_ contact: NodeContact, _ node: inout CapabilityContext<Self>) {
            if !found.contains(contact) { found.append(contact) }
            node.talk("talker", [1], to: contact, ticket: 0)
        }

        func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
            for contact in found { node.talk("talker", [1], to: contact, ticket: 0) }
        }

        func talkRequested(_ request: TalkRequest, _ node: inout CapabilityContext<Self>) -> [UInt8] {
            node.emit(request.message)
            return [2]
        }

        func talkEnded(ticket: UInt64, _ response: [UInt8]?, _ node: inout CapabilityContext<Self>) {
            if let response, !response.isEmpty { node.emit(response) }
        }

        func received(_ message: NoMessages, from peer: Peer, _ node: inout CapabilityContext<Self>) {}
    }

    /// The stranger dials all members, is found by them, and sends TALKREQs. An impostor presents a member's invitation.
    @Test(arguments: [false, true], [false, true]) func aStrangerGetsNothing(byInvitation: Bool, isImpostor: Bool)
        throws
    {
        let rules = byInvitation ? invitedOnly : world.allowlist(0..<6)
        let talker = [CapabilityConfiguration(Talker())]
        let members = try (0..<6).map { try world.add($0, rules, world.invitation($0), hosts: talker) }
        let stranger = try world.add(6, isImpostor ? AdmissionRules() : nil, world.invitation(1), hosts: talker)
        simulation.run(for: .seconds(40))
        let dials = members.flatMap { $0.core.journal.newest(.max) }.count {
            $0.event.kind == .dialing && $0.event.node == stranger.id
        }
        for index in members.indices {
            simulation.handle(.addPeer(.contact(world.network.contact(index))), at: stranger)
        }
        simulation.run(for: .seconds(40))
        #expect(stranger.otherMessageCount == 0 && stranger.events.allSatisfy { $0.event(of: Talker.self) == nil })
        #expect(members.allSatisfy { $0.events.contains { $0.event(of: Talker.self) != nil } })
        #expect((dials > 0) == byInvitation)
        // A member that dials a possible invitee has to present its own credential.
        let credentialBytes = try UInt64([world.invitation(0).encoded].rlp.count)
        let received = stranger.admissionTraffic
        #expect(received.bytesReceived == received.messagesReceived * credentialBytes)
        #expect((received.messagesReceived > 0) == (byInvitation && isImpostor))
        let reason = byInvitation ? (isImpostor ? "for another key" : "no invitation") : "not on the allowlist"
        #expect(members.allSatisfy { world.refusal(of: stranger, at: $0).contains(reason) })
        #expect(members.allSatisfy { $0.peerIDs.count == 5 && $0.height > 30 && $0.offenceCount == 0 })
    }

    /// An open relay introduces a node to a member. With an invitation it becomes a peer, which shows that the path works.
    @Test(arguments: [NATKind.portRestricted, .symmetric], [false, true])
    func holePunchedAndRelayedSessionsPassTheGate(nat: NATKind, isInvited: Bool) throws {
        func configure(_ node: inout NodeConfiguration) {
            (node.reach, node.addresses.learned, node.discoveryEnabled) = (ReachOptions(), .all, false)
            node.staticPeers = [.contact(world.network.contact(0))]
            node.trustedPeers = [1, 2].map { world.network.keys[$0].publicKey }
        }
        try world.add(0, AdmissionRules(), world.invitation(0)) {
            $0.reach = ReachOptions()
            $0.reach?.relays = true
        }
        let member = try world.add(1, invitedOnly, world.invitation(1), behind: nat, configure)
        let other = try world.add(2, AdmissionRules(), isInvited ? world.invitation(2) : nil, behind: nat, configure)
        simulation.run(for: .seconds(3))
        simulation.handle(.addPeer(.contact(world.network.contact(1))), at: other)
        simulation.run(for: .seconds(20))
        let status = member.core.snapshot(now: simulation.now)
        if isInvited {
            #expect(status.reach.map { Array($0.ways.values) } == [nat == .symmetric ? .relay : .holePunching])
            #expect(member.peerIDs.contains(other.id))
        } else {
            #expect(world.refusal(of: other, at: member) == "it has no invitation")
            #expect(status.refusals.map { $0.address == nil } == [nat == .symmetric])
            // The other node's session with the member would have opened with the member's Status.
            #expect(other.core.journal.count(of: .connected) == 1 && member.core.journal.count(of: .connected) == 1)
        }
    }

    @Test func netrestrictAlsoSilencesDiscovery() throws {
        var rules = AdmissionRules()
        rules.networks = [try #require(AddressRange("32.0.0.0/14"))]
        let inside = try (0..<4).map { try world.add($0, rules) }
        let outside = try world.add(4, nil) { $0.staticPeers = [.contact(world.network.contact(0))] }
        var received = 0
        simulation.inputObserver = { node, input, _ in
            if node === outside, case .datagram = input { received += 1 }
            if node === outside, case .connection(_, let events) = input, case .identified? = events.first {
                received += 1
            }
        }
        defer { simulation.inputObserver = nil }
        simulation.handle(.addPeer(.contact(world.network.contact(4))), at: inside[1])
        simulation.run(for: .seconds(60))
        #expect(received == 0 && inside.allSatisfy { $0.peerIDs.count == 3 })
        #expect(world.refusal(of: outside, at: inside[1]) == "not dialed: its address is outside the allowed ranges")
    }

    @Test func aNewAllowlistTakesEffectAtOnce() throws {
        let nodes = try [world.add(0, world.allowlist([1])), world.add(1, nil), world.add(2, nil)]
        simulation.run(for: .seconds(50))
        #expect(nodes[0].peerIDs == [nodes[1].id])
        simulation.handle(.setAdmissionPolicy(world.allowlist([2])), at: nodes[0])
        simulation.run(for: .seconds(2))
        #expect(nodes[0].peerIDs == [nodes[2].id] && nodes.allSatisfy { $0.offenceCount == 0 })
    }

    /// A sparse network, in which the revocation needs several hops, and one node is offline meanwhile.
    @Test func aRevokedMemberIsGoneWithinTwoBlocksAndStaysOut() throws {
        let members = try addMembers(16, maxPeers: 6)
        simulation.run(for: .seconds(90))
        let (revoked, offline) = (members[9], members[12])
        let source = try #require(members.last { !revoked.peerIDs.contains($0.id) && $0 !== revoked && $0 !== offline })
        try #require(world.nodes(connectedTo: revoked).count >= 3)
        simulation.crash(offline)
        let height = members[0].height
        simulation.handle(
            .revoke(Revocation(of: world.address(9), network: .zero, by: PermissionedNetwork.founder)), at: source)
        #expect(simulation.run(until: { _ in world.nodes(connectedTo: revoked).isEmpty }, limit: .seconds(10)))
        #expect(members[0].height - height <= 2)

        simulation.run(for: .seconds(600))
        try simulation.restart(offline)
        #expect(simulation.run(until: { _ in offline.height == members[0].height }, limit: .seconds(120)))
        // With all other nodes gone, a restarted node has only its own store.
        for node in members where node !== revoked { simulation.crash(node) }
        try simulation.restart(offline)
        simulation.handle(.addPeer(.contact(world.network.contact(12))), at: revoked)
        simulation.run(for: .seconds(40))
        #expect(
            world.refusal(of: revoked, at: offline).hasSuffix("its key was revoked") && revoked.height <= height + 2)
    }

    @Test func aRevokedMemberLearnsWhy() throws {
        let members = try addMembers(3)
        simulation.run(for: .seconds(10))
        simulation.handle(
            .revoke(Revocation(of: world.address(2), network: .zero, by: PermissionedNetwork.founder)), at: members[0])
        simulation.run(for: .seconds(3))
        let notices = members.map { $0.events.count { "\($0)".contains("credential was revoked") } }
        #expect(notices == [0, 0, 1] && members[2].peerIDs == [] && members.allSatisfy { $0.offenceCount == 0 })
    }

    @Test func aNewMemberReceivesALongListOfRevocations() throws {
        let member = try addMembers(1)[0]
        for number in 0..<1000 {
            let subject = Address(lastBytesOf: Keccak256.hash("\(number)".utf8))
            simulation.handle(
                .revoke(Revocation(of: subject, network: .zero, by: PermissionedNetwork.founder)), at: member)
        }
        // At this rate, the whole list takes longer than the timeout of the eth handshake.
        simulation.setLink(of: member, upload: 20_000, download: 1_000_000)
        let newcomer = try world.add(1, invitedOnly, world.invitation(1))
        let outsider = try world.add(2, world.allowlist([0]), world.invitation(2))
        simulation.run(for: .seconds(20))
        let counts = [newcomer, outsider].map { node in
            node.core.snapshot(now: simulation.now).metrics.first { $0.name == "admission_revocations" }?.value
        }
        #expect(counts == [1000, 0] && outsider.admissionTraffic.bytesReceived < 1000)
        #expect(member.core.journal.count(of: .connected) == 2 && member.peerIDs.count == 2)
    }

    @Test func aPrivatePeerNeedsNoSlotOfItsSponsor() throws {
        var rules = invitedOnly
        rules.sponsorSlots = 1
        let sentry = try world.add(0, rules, world.invitation(0)) {
            $0.privatePeers = [world.network.keys[3].publicKey]
        }
        let sponsor = Network.key("account", 11)
        let authority = try Invitation(
            of: sponsor.publicKey.address, network: .zero, expiry: .max, depth: 1, by: PermissionedNetwork.founder)
        let nodes = try (1...3).map { index in
            defer { simulation.run(for: .seconds(10)) }
            return try world.add(
                index, rules, .invitation(authority.inviting(world.address(index), expiry: .max, by: sponsor)))
        }
        #expect(Set(sentry.peerIDs) == [nodes[0].id, nodes[2].id])
    }

    @Test func anInvitationThatExpiresEndsItsSessions() throws {
        let member = try addMembers(1)[0]
        let guest = try world.add(1, invitedOnly, world.invitation(1, expiry: simulation.now.unixSeconds + 30))
        simulation.run(for: .seconds(29))
        #expect(member.peerIDs == [guest.id])
        simulation.run(for: .seconds(3))
        #expect(member.peerIDs == [] && world.refusal(of: guest, at: member).contains("expired"))
    }

    /// Replaces the node's credential with other bytes, or sends nothing at all.
    private struct Forger: Behaviour {
        let credential: [UInt8]?

        func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
            guard let credential else { return [] }
            guard outgoing.capability.name == "st.admit", outgoing.message.id == 0 else { return [outgoing.message] }
            return [OutboundMessage(AdmissionMessage.credential(credential), capability: outgoing.message.capability)]
        }
    }

    @Test(arguments: [(7, "it is malformed"), (60_000, "it has 60000 bytes"), (nil, "it has no invitation")])
    func badCredentialsAreRefusedQuickly(size: Int?, reason: String) throws {
        let member = try world.add(0, invitedOnly, world.invitation(0)) { $0.discoveryEnabled = false }
        let forger = try world.add(1, AdmissionRules()) { $0.staticPeers = [.contact(world.network.contact(0))] }
        simulation.setBehaviour(Forger(credential: size.map { [UInt8](repeating: 0xff, count: $0) }), of: forger)
        simulation.run(for: size == nil ? .seconds(7) : .seconds(1))
        #expect(world.refusal(of: forger, at: member).contains(reason))
        #expect(forger.messageCount == 0 && member.offenceCount == 0)
    }

    /// Each identity has an address range of its own, so no subnet limit applies.
    @Test func aThousandIdentitiesHoldOnlyTheirSponsorsSlots() throws {
        let world = PermissionedNetwork(nodes: 1008)
        let members = try (0..<4).map { try world.add($0, invitedOnly, world.invitation($0)) }
        let sponsor = Network.key("account", 11)
        let authority = try Invitation(
            of: sponsor.publicKey.address, network: .zero, expiry: .max, depth: 1, by: PermissionedNetwork.founder)
        var sybils: Set<NodeID> = []
        var most = 0
        for index in 8..<1008 {
            var node = try world.network.configuration(index).node
            let invitation = try authority.inviting(world.address(index), expiry: .max, by: sponsor)
            node.admission = AdmissionOptions(policy: AdmissionRules(), credential: .invitation(invitation))
            (node.discoveryEnabled, node.staticPeers) = (false, [.contact(world.network.contact(0))])
            sybils.insert(try world.simulation.add(node, hosts: []).id)
            world.simulation.run(for: .milliseconds(30))
            most = max(most, members[0].peerIDs.count(where: sybils.contains))
        }
        let newcomers = try (4..<8).map { try world.add($0, invitedOnly, world.invitation($0)) }
        world.simulation.run(for: .seconds(20))
        #expect(most == 4 && members[0].peerIDs.count(where: sybils.contains) == 4)
        #expect(members[0].core.journal.count(of: .sessionRefused) >= 996)
        #expect(newcomers.allSatisfy { members[0].peerIDs.contains($0.id) })
    }

    @Test func slotsFollowTheStakeInAFinalBlock() throws {
        // The account has a million ether.
        let (account, price) = (world.network.accounts[0], UInt256(1_000_000_000_000_000_000) &* 300_000)
        var rules = AdmissionRules()
        rules.stakePerSlot = price
        let node = try world.add(0, rules)
        let backed = try (1...5).map { index in
            let voucher = StakeVoucher(for: world.address(index), network: .zero, expiry: .max, by: account)
            return try world.add(index, AdmissionRules(), .voucher(voucher))
        }
        let unfunded = StakeVoucher(
            for: world.address(6), network: .zero, expiry: .max, by: PermissionedNetwork.founder)
        let poor = try world.add(6, AdmissionRules(), .voucher(unfunded))
        simulation.run(for: .seconds(40))
        #expect(node.peerIDs.count == 3 && Set(node.peerIDs).isSubset(of: backed.map(\.id)))
        #expect(world.refusal(of: poor, at: node).contains("has a stake of 0 wei"))

        let withdrawal = DynamicFeeTransaction(
            chainID: 4242, nonce: 0, maxPriorityFeePerGas: 1_000_000_000, maxFeePerGas: 30_000_000_000,
            gasLimit: 21_000,
            to: Address(), value: price &* 2)
        simulation.handle(.submit(withdrawal.signed(by: account)), at: node)
        // On Clique, a block counts as final after 16 more.
        simulation.run(for: .seconds(28))
        #expect(node.peerIDs.count == 3)
        simulation.run(for: .seconds(10))
        #expect(node.peerIDs.count == 1)
    }

    private struct TokenPolicy: AdmissionPolicy {
        func decide(_ request: AdmissionRequest) -> AdmissionDecision {
            request.credential == .custom(request.id.bytes) ? .admit(nil) : .requireCredential("it has the wrong token")
        }
    }

    @Test func aCustomPolicyGetsCustomCredentials() throws {
        let nodes = try (0..<3).map { index in
            try world.add(index, TokenPolicy(), .custom(world.network.keys[min(index, 1)].publicKey.nodeID.bytes))
        }
        simulation.run(for: .seconds(20))
        #expect(nodes[0].peerIDs == [nodes[1].id] && nodes[2].peerIDs == [])
        #expect(world.refusal(of: nodes[2], at: nodes[0]) == "it has the wrong token")
    }

    /// The stranger knows the first member, which is also the only bootnode.
    @Test(arguments: ["allowlist", "invitations", "stake", "custom"])
    func aStrangerLearnsNoOtherAddress(mode: String) throws {
        var staked = AdmissionRules()
        staked.stakePerSlot = 1
        let policies: [String: any AdmissionPolicy] = [
            "allowlist": world.allowlist(0..<5), "invitations": invitedOnly, "stake": staked, "custom": TokenPolicy(),
        ]
        let members = try (0..<5).map { index in
            let voucher = StakeVoucher(
                for: world.address(index), network: .zero, expiry: .max, by: world.network.accounts[0])
            let credentials: [String: Credential] = [
                "invitations": try world.invitation(index), "stake": .voucher(voucher),
                "custom": .custom(world.network.keys[index].publicKey.nodeID.bytes),
            ]
            return try world.add(index, policies[mode], credentials[mode], useFirstBootnode)
        }
        let stranger = try world.add(5, nil, nil, useFirstBootnode)
        var contacts: Set<IPAddress> = []
        simulation.inputObserver = { node, input, _ in
            if node === stranger, case .datagram(_, let from) = input { contacts.insert(from.ip) }
            if node === stranger, case .accepted(_, let from) = input { contacts.insert(from.ip) }
        }
        defer { simulation.inputObserver = nil }
        simulation.run(for: .seconds(90))
        #expect(contacts == [members[0].endpoint.ip])
        #expect(members.dropFirst().allSatisfy { stranger.core.knownContacts(of: $0.id).isEmpty })
        #expect(members.map(\.peerIDs.count) == [4, 4, 4, 4, 4])
    }

    @Test(arguments: [0, 1])
    func aNewcomerJoinsThroughABootnodeWithoutFreeSlots(slots: Int) throws {
        try world.add(0, invitedOnly, world.invitation(0)) { $0.maxPeers = slots }
        let nodes = try (1...4).map { index in
            defer { simulation.run(for: .seconds(20)) }
            return try world.add(index, invitedOnly, world.invitation(index), useFirstBootnode)
        }
        #expect(nodes.dropLast().allSatisfy { nodes[3].peerIDs.contains($0.id) })
    }

    @Test func aRevokedMemberLearnsOfNoNewcomer() throws {
        let members = try addMembers(3)
        simulation.run(for: .seconds(20))
        simulation.handle(
            .revoke(Revocation(of: world.address(2), network: .zero, by: PermissionedNetwork.founder)), at: members[0])
        simulation.run(for: .seconds(5))
        let newcomer = try world.add(3, invitedOnly, world.invitation(3), useFirstBootnode)
        simulation.run(for: .seconds(90))
        #expect(newcomer.peerIDs.count == 2 && members[2].core.knownContacts(of: newcomer.id).isEmpty)
    }

    private func useFirstBootnode(_ node: inout NodeConfiguration) {
        node.bootnodes = [.contact(world.network.contact(0))]
    }
}
