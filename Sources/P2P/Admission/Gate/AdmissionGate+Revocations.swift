import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO

/// A node's revocations, and how many of them are on disk.
struct RevocationStore: Sendable {
    static let recordName: String = "revocations"

    var list: RevocationList = RevocationList()
    /// The cached `list.digest()`.
    var digest: Hash32 = RevocationList().digest()
    var savedCount: Int = 0
    var isSaving: Bool = false
    /// Whether the last write failed, so that repeated failures are reported only once.
    var hasFailed: Bool = false
    /// Each node's allowance for revocations that need verification. It outlasts the node's connections.
    private var budgets: [NodeID: TokenBucket] = [:]

    var hasUnsaved: Bool { savedCount < list.count }

    /// Charges a node for verifying `count` revocations, and returns false if it exceeds its budget. The burst is one
    /// full list, and the rate is twice that at which an honest peer sends its list.
    mutating func spend(_ count: Int, of id: NodeID, now: Instant) -> Bool {
        if budgets[id] == nil, budgets.count >= 1024 { budgets = [:] }
        let full: TokenBucket = TokenBucket(burst: Double(2 * RevocationList.quota), perSecond: 256, now: now)
        return budgets[id, default: full].take(Double(count), now: now)
    }
}

// Revocations are flooded to all peers. A peer that was offline catches up at the start of a session: if the two
// digests differ, each side sends its whole list.
extension AdmissionGate {
    /// Reads the stored revocations. This can't wait for a job, because revoked nodes could connect in the meantime.
    mutating func loadRevocations(_ node: inout CapabilityContext<Self>) {
        do {
            guard let stored = try node.records.get(RevocationStore.recordName) else { return }
            revocations.list = try RevocationList(stored: stored)
            (revocations.digest, revocations.savedCount) = (revocations.list.digest(), revocations.list.count)
        } catch {
            node.emit(.storageFailed("the stored revocations can't be read: \(error); peers will send them again"))
        }
    }

    /// Sends the next batch of revocations to a peer that is catching up. One batch per second keeps a long list from
    /// delaying other messages.
    mutating func shareRevocations(with index: Int, _ node: inout CapabilityContext<Self>) {
        guard applicants[index].isAdmitted, let start = applicants[index].nextRevocation else { return }
        let batch: [[UInt8]] = revocations.list.encoded(from: start, limit: 2 * Message.maxRevocations)
        applicants[index].nextRevocation = start + batch.count < revocations.list.count ? start + batch.count : nil
        send(batch, to: [applicants[index].peer], &node)
    }

    mutating func verify(_ encoded: [[UInt8]], from peer: Peer, _ node: inout CapabilityContext<Self>) {
        let unknown: [[UInt8]] = encoded.filter { !revocations.list.contains(encoded: $0) }
        guard !unknown.isEmpty, !options.policy.founders.isEmpty else { return }
        guard revocations.spend(unknown.count, of: peer.id, now: node.now) else {
            return node.report(.spam.detailed("too many unknown revocations"), by: peer)
        }
        node.run("verify revocations") { .verified(try? unknown.map { try Revocation(encoded: $0) }, from: peer) }
    }

    mutating func verified(_ verified: [Revocation]?, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        guard let verified else {
            return node.report(
                .protocolBreach.detailed("a revocation isn't validly signed", in: "Revocations"), by: peer)
        }
        // An honest peer may have other founders, so a rejection is no offence.
        if let error = accept(verified, from: peer, &node) {
            node.emit(.notice("ignored a revocation from peer \(peer): \(error)"))
        }
    }

    /// Adds revocations, disconnects the peers that they affect, and forwards the new ones.
    ///
    /// - Returns: the reason for the last rejection; nil if there is none.
    mutating func accept(
        _ candidates: [Revocation], from source: Peer?, _ node: inout CapabilityContext<Self>
    ) -> RevocationError? {
        var (added, failure): ([Revocation], RevocationError?) = ([], nil)
        let founders: Set<Address> = options.policy.founders
        for revocation in candidates {
            do throws(RevocationError) {
                guard try revocations.list.insert(revocation, network: options.network, founders: founders) else {
                    continue
                }
                added.append(revocation)
            } catch {
                failure = error
            }
        }
        guard let first = added.first else { return failure }
        revocations.digest = revocations.list.digest()
        let rest: String = added.count > 1 ? ", and \(added.count - 1) more revocations have arrived" : ""
        node.emit(.notice("\(first.issuer.checksummed) has revoked \(first.subject.checksummed)\(rest)"))
        let ownKeys: [Address] =
            switch options.credential {
            case .invitation(let own)?: revocations.list.revokedKey(in: own, founders: founders).map { [$0] } ?? []
            case .voucher(let own)?:
                [own.holder, own.account].filter { revocations.list.isRevoked($0, byAnyOf: founders) }
            case .custom?, nil: []
            }
        if added.contains(where: { ownKeys.contains($0.subject) }) {
            node.emit(
                .notice(
                    "this node's credential was revoked, so peers refuse it: ask the network's operators for a new one, "
                        + "for a new node key"))
        }
        var receivers: [Peer] = []
        for (index, other) in applicants.enumerated() where other.wantsRevocations && other.peer != source {
            // A peer that is still pending catches up once it is admitted.
            if other.isAdmitted { receivers.append(other.peer) } else { applicants[index].nextRevocation = 0 }
        }
        // Sending comes first, so that a revoked peer learns why it is disconnected.
        send(added.map(\.encoded), to: receivers, &node)
        reviewAll(&node)
        saveRevocations(&node)
        return failure
    }

    mutating func saveRevocations(_ node: inout CapabilityContext<Self>) {
        guard revocations.hasUnsaved, !revocations.isSaving else { return }
        revocations.isSaving = true
        node.run("save revocations") { [list = revocations.list, records = node.records] in
            do throws(StorageError) {
                try records.put(RevocationStore.recordName, list.stored)
                return .saved(count: list.count, nil)
            } catch {
                return .saved(count: list.count, error)
            }
        }
    }

    mutating func saved(count: Int, _ error: StorageError?, _ node: inout CapabilityContext<Self>) {
        if let error, !revocations.hasFailed {
            node.emit(.storageFailed("revocations can't be written: \(error); retrying every second"))
        }
        (revocations.isSaving, revocations.hasFailed) = (false, error != nil)
        guard error == nil else { return }
        revocations.savedCount = count
        saveRevocations(&node)
    }

    private func send(_ encoded: [[UInt8]], to peers: [Peer], _ node: inout CapabilityContext<Self>) {
        for start in stride(from: 0, to: encoded.count, by: Message.maxRevocations) {
            node.broadcast(.revocations(Array(encoded[start...].prefix(Message.maxRevocations))), to: peers)
        }
    }
}
