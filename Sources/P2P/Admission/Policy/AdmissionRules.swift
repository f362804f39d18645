import StarlingEthCrypto
public import StarlingPrimitives
import StarlingSansIO

/// The built-in admission policy: IP address ranges, an allowlist, invitations and stake.
///
/// A node must be within `networks`, and not revoked by a founder. If any of `allowlist`, `founders` and `stakePerSlot`
/// is set, the node must also qualify by one of them. The default rules admit every node.
public struct AdmissionRules: AdmissionPolicy, Hashable {
    /// The IP address ranges of peers and discovery (`--netrestrict`); nil for any address.
    public var networks: [AddressRange]?
    /// The nodes that need no credential.
    public var allowlist: Allowlist?
    /// The keys whose invitations are accepted. A node with such a key needs no invitation.
    public var founders: Set<Address> = []
    /// The number of peer slots for each key that a founder invites, shared with all nodes below that key.
    public var sponsorSlots: Int = 4
    /// The stake in wei that buys an account one peer slot; nil accepts no vouchers. If it is set, static and trusted
    /// peers need no voucher, because a node must sync before it can check stakes.
    public var stakePerSlot: UInt256?

    public init() {}

    public func allows(_ address: IPAddress) -> Bool { networks?.contains { $0.contains(address) } ?? true }

    public func decide(_ request: AdmissionRequest) -> AdmissionDecision {
        if networks != nil, request.address.map(allows) != true {
            return .refuse(
                request.address == nil
                    ? "it is relayed, so its address can't be checked against the allowed ranges"
                    : "its address is outside the allowed ranges")
        }
        if request.revocations.isRevoked(request.key, byAnyOf: founders) { return .refuse("its key was revoked") }
        let unlisted: String? = allowlist?.refusal(of: request.id, at: request.address)
        let accepted: [String] =
            (founders.isEmpty ? [] : ["invitation"]) + (stakePerSlot == nil ? [] : ["stake voucher"])
        guard !accepted.isEmpty else { return unlisted.map(AdmissionDecision.refuse) ?? .admit(nil) }
        let isListed: Bool = allowlist != nil && unlisted == nil
        if isListed || founders.contains(request.key) || stakePerSlot != nil && request.isConfigured {
            return .admit(nil)
        }
        let lack: String = (unlisted.map { $0 + ", and " } ?? "") + "it has no " + accepted.joined(separator: " or ")
        return switch (request.credential, stakePerSlot) {
        case (.invitation(let invitation)?, _) where !founders.isEmpty: decide(invitation, request)
        case (.voucher(let voucher)?, let price?): decide(voucher, price: price, request)
        case (nil, _): .requireCredential(lack)
        default: .refuse(lack)
        }
    }

    private func decide(_ invitation: Invitation, _ request: AdmissionRequest) -> AdmissionDecision {
        if let problem = Credential.invitation(invitation).problem(for: request) {
            return .refuse("its invitation \(problem)")
        }
        guard founders.contains(invitation.founder) else {
            return .refuse("its invitation is from \(invitation.founder.checksummed), which is not a founder")
        }
        if let key = request.revocations.revokedKey(in: invitation, founders: founders) {
            return .refuse(key == request.key ? "its key was revoked" : "its inviter \(key.checksummed) was revoked")
        }
        return .admit(Sponsor(id: invitation.sponsor, slots: sponsorSlots))
    }

    private func decide(_ voucher: StakeVoucher, price: UInt256, _ request: AdmissionRequest) -> AdmissionDecision {
        if let problem = Credential.voucher(voucher).problem(for: request) {
            return .refuse("its stake voucher \(problem)")
        }
        func refuse(_ fact: String) -> AdmissionDecision {
            .refuse("its account \(voucher.account.checksummed) \(fact)")
        }
        if request.revocations.isRevoked(voucher.account, byAnyOf: founders) { return refuse("was revoked") }
        guard let stake = request.stake else { return refuse("can't be checked until this node has a final state") }
        guard stake >= price else { return refuse("has a stake of \(stake) wei, and a slot needs \(price)") }
        let slots: UInt256 = min(stake.dividedBy(price)?.quotient ?? .max, UInt256(UInt64(UInt32.max)))
        return .admit(Sponsor(id: voucher.account, slots: Int(slots.limbs.0)))
    }
}

extension Credential {
    /// Returns why the credential is invalid for the requesting node, such as "expired on …"; nil if it is valid. The
    /// signer isn't checked. The text completes a sentence whose subject is the credential.
    package func problem(for request: AdmissionRequest) -> String? {
        let (network, holder, expiry): (Hash32, Address, UInt64)
        switch self {
        case .invitation(let own): (network, holder, expiry) = (own.network, own.holder, own.expiry)
        case .voucher(let own): (network, holder, expiry) = (own.network, own.holder, own.expiry)
        case .custom: return nil
        }
        if network != request.network { return "is for another network, with genesis hash \(network)" }
        if holder != request.key { return "is for another key, \(holder.checksummed)" }
        return expiry > request.unixTime ? nil : "expired on \(UnixDate(expiry))"
    }
}
