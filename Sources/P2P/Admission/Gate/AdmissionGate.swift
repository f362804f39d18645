package import StarlingDevP2P
import StarlingEthCrypto
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingSansIO

/// `st.admit/1`: applies a node's `AdmissionPolicy` to every connection, and spreads revocations.
///
///     greeted --> pending --the policy admits--> admitted --> the other capabilities learn of the peer
///                    |                              |
///                    +--refusal or timeout--> disconnected <--the policy no longer admits it
///
/// The kernel calls `greeted` and `closed` for all connections, whether or not they share this capability.
package struct AdmissionGate: Capability {
    package typealias Message = AdmissionMessage

    package enum Event: Sendable {
        /// The connection's session may begin.
        case admitted(ConnectionID)
        /// The policy was replaced, so these refused nodes are worth another dial.
        case mayRetry([NodeID])
        /// A log message for the operator.
        case notice(String)
        /// The stored revocations can't be read or written.
        case storageFailed(String)
    }

    package enum Command: Sendable {
        case setPolicy(any AdmissionPolicy)
        /// The reply is nil if the node accepts the revocation, or already has it.
        case revoke(Revocation, ReplyTo<RevocationError?>)
    }

    package enum JobResult: Sendable {
        case stakes(accounts: [Address], [Address: UInt256]?)
        /// The revocations that a peer has sent; nil if one is invalid.
        case verified([Revocation]?, from: Peer)
        case saved(count: Int, StorageError?)
    }

    package static let name: CapabilityName = CapabilityName("st.admit", version: 1)
    package static let limits: IngressLimits = IngressLimits(
        maxMessageBytes: 66 << 10, maxBufferedBytes: 256 << 10, maxBufferedMessages: 64)
    /// The label of a refusal in the peer journal and in metrics.
    package static let refusalLabel: String = "notAdmitted"

    /// The time that a peer has to present its credential, the same as for `eth`'s Status.
    private static let timeout: Duration = .seconds(5)
    /// The interval at which all peers are checked again, because credentials expire and stakes change.
    private static let reviewInterval: Duration = .seconds(1)

    private(set) var options: AdmissionOptions
    /// The connections, oldest first, so that a sponsor's oldest peers stay when it loses slots.
    var applicants: [Applicant] = []
    private var known: KnownMembers = .init()
    var revocations: RevocationStore = RevocationStore()
    package private(set) var refusals: RefusalLog = RefusalLog()
    /// The stakes as last read. The value is nil for an account whose state isn't available.
    private var stakes: [Address: UInt256?] = [:]
    private var isReadingStakes: Bool = false

    package init(_ options: AdmissionOptions) { self.options = options }

    package var namedMetrics: [NamedMetric] {
        [.gauge("admission_revocations", "Revocations that the node has accepted.", Double(revocations.list.count))]
    }

    // MARK: Checks outside sessions

    /// Whether discovery may exchange packets with the address.
    package func allows(_ address: IPAddress) -> Bool { options.policy.allows(address) }

    /// Whether to accept a TCP connection from the address. Logs a refusal.
    package mutating func mayAccept(from address: IPAddress, unixTime: Instant) -> Bool {
        guard !allows(address) else { return true }
        refusals.add(nil, at: address, "its address is outside the allowed ranges", unixTime: unixTime)
        return false
    }

    /// Whether to dial the node. Logs a refusal.
    package mutating func mayDial(_ id: NodeID, at address: IPAddress, isConfigured: Bool, unixTime: Instant) -> Bool {
        let request: AdmissionRequest = request(id, at: address, isConfigured: isConfigured, unixTime)
        guard case .refuse(let reason) = options.policy.decide(request) else { return true }
        refusals.add(id, at: address, "not dialed: " + reason, unixTime: unixTime)
        return false
    }

    /// Whether capabilities may exchange discv5 TALKREQ messages with the node. These carry no credential, so a node
    /// that needs one must be a peer.
    package func mayTalk(to id: NodeID, at address: IPAddress, isConfigured: Bool, unixTime: Instant) -> Bool {
        applicants.contains { $0.peer.id == id && $0.isAdmitted }
            || options.policy.decide(request(id, at: address, isConfigured: isConfigured, unixTime)) == .admit(nil)
    }

    /// Whether the node is known to pass the policy. Discovery exchanges addresses only with and about such nodes.
    package func isMember(_ id: NodeID, at address: IPAddress, unixTime: Instant) -> Bool {
        if applicants.contains(where: { $0.peer.id == id && $0.isAdmitted }) { return true }
        let request: AdmissionRequest = known.completing(request(id, at: address, isConfigured: false, unixTime))
        if case .admit = options.policy.decide(request) { return true }
        return false
    }

    // MARK: Sessions

    package mutating func started(_ node: inout CapabilityContext<Self>) { loadRevocations(&node) }

    /// Begins the admission of a connection whose Hello has arrived.
    package mutating func greeted(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        applicants.append(Applicant(peer, timeout: peer.timeout(Self.timeout), now: node.now))
        guard let decision = review(applicants.count - 1, &node) else { return }
        // The initiator presents its credential first. The other side reveals its own only after admitting the
        // initiator.
        if peer.traits.isInitiator { presentCredential(to: peer, &node) }
        if case .admitted(let sponsor) = decision { admit(applicants.count - 1, sponsor, &node) }
        node.deadline = node.deadline ?? node.now + Self.reviewInterval
    }

    package mutating func closed(_ connection: ConnectionID) {
        applicants.removeAll { $0.peer.connection == connection }
    }

    package mutating func received(_ message: Message, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard let index = applicants.firstIndex(where: { $0.peer == peer }) else { return }
        switch message {
        case .credential(let bytes) where applicants[index].isCredentialDue:
            applicants[index].isCredentialDue = false
            if !bytes.isEmpty {
                applicants[index].credential = Result { () throws(CredentialError) in try Credential(encoded: bytes) }
            }
            update(index, &node)
            if applicants.contains(where: isStakeUnread) { readStakes(&node) }
        case .admitted(let digest) where !applicants[index].hasAdmittedUs:
            (applicants[index].hasAdmittedUs, applicants[index].wantsRevocations) = (true, !digest.isZero)
            if !digest.isZero, digest != revocations.digest { applicants[index].nextRevocation = 0 }
            shareRevocations(with: index, &node)
        case .revocations(let encoded) where applicants[index].isAdmitted: verify(encoded, from: peer, &node)
        case .credential, .admitted, .revocations:
            node.report(.protocolBreach.detailed("the message is repeated or out of order"), by: peer)
            node.disconnect(peer, .protocolBreach)
        }
    }

    package mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        reviewAll(&node)
        readStakes(&node)
        for index in applicants.indices { shareRevocations(with: index, &node) }
        saveRevocations(&node)
        if !applicants.isEmpty || revocations.hasUnsaved { node.deadline = node.now + Self.reviewInterval }
    }

    package mutating func commandReceived(_ command: Command, _ node: inout CapabilityContext<Self>) {
        switch command {
        case .setPolicy(let policy):
            options.policy = policy
            reviewAll(&node)
            node.emit(.mayRetry(refusals.entries.compactMap(\.id)))
        case .revoke(let revocation, let receiver): node.reply(accept([revocation], from: nil, &node), to: receiver)
        }
    }

    package mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        switch result {
        case .stakes(let accounts, let read):
            isReadingStakes = false
            // If the state is unavailable for a moment, known stakes remain valid.
            for account in accounts { stakes.updateValue(read?[account] ?? stakes[account] ?? nil, forKey: account) }
            let current: Set<Address> = Set(applicants.compactMap(\.account))
            stakes = stakes.filter { current.contains($0.key) }
            reviewAll(&node)
            if applicants.contains(where: isStakeUnread) { readStakes(&node) }
        case .verified(let verified, let peer): self.verified(verified, from: peer, &node)
        case .saved(let count, let error):
            saved(count: count, error, &node)
            if revocations.hasUnsaved { node.deadline = node.deadline ?? node.now + Self.reviewInterval }
        }
    }

    // MARK: Decisions

    /// Applies the policy to all connections, the oldest first.
    mutating func reviewAll(_ node: inout CapabilityContext<Self>) {
        var index: Int = 0
        while index < applicants.count { if update(index, &node) { index += 1 } }
    }

    /// Applies the policy to a connection. Returns false if it was refused, and so removed.
    @discardableResult
    private mutating func update(_ index: Int, _ node: inout CapabilityContext<Self>) -> Bool {
        guard let state = review(index, &node) else { return false }
        if case .admitted(let sponsor) = state { admit(index, sponsor, &node) }
        return true
    }

    /// Consults the policy and returns the connection's new state. If the policy refuses it, disconnects it and returns
    /// nil.
    private mutating func review(_ index: Int, _ node: inout CapabilityContext<Self>) -> Applicant.State? {
        let applicant: Applicant = applicants[index]
        var request: AdmissionRequest = request(
            applicant.peer.id, at: applicant.address, isConfigured: applicant.peer.traits.isConfigured, node.unixTime)
        request.credential = try? applicant.credential?.get()
        request.stake = applicant.account.flatMap { stakes[$0] ?? nil }
        let mayWait: Bool = if case .pending(let end) = applicant.state { node.now < end } else { false }
        if mayWait, isStakeUnread(applicant) { return applicant.state }
        let decision: AdmissionDecision = options.policy.decide(request)
        switch decision {
        case .admit: if !applicant.isAdmitted { known.add(request) }
        case .requireCredential: break
        case .refuse: known.remove(request.id)
        }
        switch decision {
        case .admit where applicant.peer.traits.isConfigured: return .admitted(nil)
        case .admit(let sponsor?) where slotsInUse(of: sponsor, before: index) >= sponsor.slots:
            let reason: String = "all \(sponsor.slots) slots of its sponsor \(sponsor.id.checksummed) are in use"
            refuse(index, reason, .tooManyPeers, &node)
        case .admit(let sponsor): return .admitted(sponsor)
        case .requireCredential where mayWait && applicant.isCredentialDue: return applicant.state
        case .requireCredential(let reason):
            let problem: CredentialError? = if case .failure(let error)? = applicant.credential { error } else { nil }
            refuse(index, problem.map { "its credential is invalid: \($0)" } ?? reason, .requested, &node)
        case .refuse(let reason): refuse(index, reason, .requested, &node)
        }
        return nil
    }

    /// Returns the number of other nodes with a prior claim to the sponsor's slots. For a pending connection these are
    /// all of the sponsor's admitted peers; for an admitted one, only the older ones.
    private func slotsInUse(of sponsor: Sponsor, before index: Int) -> Int {
        let rivals: ArraySlice<Applicant> = applicants[index].isAdmitted ? applicants[..<index] : applicants[...]
        let ids: [NodeID] = rivals.compactMap { rival in
            if case .admitted(let other?) = rival.state, other.id == sponsor.id { rival.peer.id } else { nil }
        }
        return Set(ids).subtracting([applicants[index].peer.id]).count
    }

    private mutating func admit(_ index: Int, _ sponsor: Sponsor?, _ node: inout CapabilityContext<Self>) {
        let (peer, wasAdmitted): (Peer, Bool) = (applicants[index].peer, applicants[index].isAdmitted)
        applicants[index].state = .admitted(sponsor)
        guard !wasAdmitted else { return }
        refusals.remove(peer.id)
        if !peer.traits.isInitiator { presentCredential(to: peer, &node) }
        node.send(.admitted(digest: options.policy.founders.isEmpty ? .zero : revocations.digest), to: peer)
        node.emit(.admitted(peer.connection))
    }

    private mutating func refuse(
        _ index: Int, _ reason: String, _ code: DisconnectReason, _ node: inout CapabilityContext<Self>
    ) {
        let applicant: Applicant = applicants.remove(at: index)
        refusals.add(applicant.peer.id, at: applicant.address, reason, unixTime: node.unixTime)
        if applicant.isAdmitted { node.emit(.notice("peer \(applicant.peer) is no longer admitted: \(reason)")) }
        node.refuseSession(with: applicant.peer, label: Self.refusalLabel, reason: reason)
        node.disconnect(applicant.peer, code)
    }

    private func presentCredential(to peer: Peer, _ node: inout CapabilityContext<Self>) {
        node.send(.credential(options.credential?.encoded ?? []), to: peer)
    }

    private func request(_ id: NodeID, at ip: IPAddress?, isConfigured: Bool, _ unixTime: Instant) -> AdmissionRequest {
        var request: AdmissionRequest = AdmissionRequest(
            id: id, address: ip, network: options.network, unixTime: unixTime.unixSeconds)
        (request.isConfigured, request.revocations) = (isConfigured, revocations.list)
        return request
    }

    // MARK: Stakes

    private func isStakeUnread(_ applicant: Applicant) -> Bool {
        options.stakes != nil && applicant.account.map { stakes[$0] == nil } == true
    }

    /// Reads the stakes of all peers in one job, so that funds that move between accounts count only once.
    private mutating func readStakes(_ node: inout CapabilityContext<Self>) {
        guard let source = options.stakes, !isReadingStakes else { return }
        let accounts: [Address] = Set(applicants.compactMap(\.account)).sorted()
        guard !accounts.isEmpty else { return stakes.removeAll() }
        isReadingStakes = true
        node.run("read stakes") { [store = node.store] in .stakes(accounts: accounts, source(accounts, store)) }
    }
}
