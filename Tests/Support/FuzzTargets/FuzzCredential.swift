import StarlingAdmission
import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP

/// Credentials, revocations and the messages of st.admit/1. Only the seeds' own bytes may be admitted.
package func fuzzCredential(_ bytes: [UInt8]) throws(BrokenProperty) {
    for variant in RLPMender.variants(bytes) {
        if let credential = try? Credential(encoded: variant) {
            try require(variant.count <= Credential.maxBytes, "an oversized credential is accepted")
            try require(credential.encoded == variant, "a credential has two encodings")
            try require(
                !isAdmitted(credential) || Seeds.credentials.contains(variant), "a forged credential is admitted")
        }
        if let revocation = try? Revocation(encoded: variant) {
            try require(revocation.encoded == variant, "a revocation has two encodings")
        }
        for id in 0...AdmissionMessage.reservedIDs {
            guard let message = try? AdmissionMessage(id: id, payload: variant[...]) else { continue }
            try require(message.id == id, "st.admit/1 message \(id) becomes message \(message.id)")
        }
    }
}

/// Whether the credential admits the seeds' node, in a network where only the first key has authority and stake.
private func isAdmitted(_ credential: Credential) -> Bool {
    let authority = Fixed.peerKeys[0].publicKey.address
    var rules = AdmissionRules()
    (rules.founders, rules.stakePerSlot) = ([authority], 1)
    var request = AdmissionRequest(id: Fixed.peerKeys[1].publicKey.nodeID, address: nil, network: .zero, unixTime: 1)
    request.credential = credential
    if case .voucher(let voucher) = credential { request.stake = voucher.account == authority ? 1 : 0 }
    return if case .admit = rules.decide(request) { true } else { false }
}

extension Seeds {
    /// Each prefix of an invitation is listed too, because it is valid by itself.
    fileprivate static let credentials: [[UInt8]] = {
        let (founder, node) = (Fixed.peerKeys[0], Fixed.peerKeys[1])
        let holder = node.publicKey.address
        let first = try? Invitation(of: holder, network: .zero, expiry: .max, depth: 2, by: founder)
        let second = try? first?.inviting(holder, expiry: 2, depth: 1, by: node)
        let invitations = [
            first, second, try? second?.inviting(holder, expiry: 3, by: node),
            try? first?.inviting(holder, expiry: 3, by: node),
        ]
        let voucher = StakeVoucher(for: holder, network: .zero, expiry: 9, by: founder)
        let revocations = [
            Revocation(of: holder, network: .zero, by: founder),
            second.flatMap { try? Revocation(of: Address(), by: node, invitation: $0) },
        ]
        return invitations.compactMap { $0.map { Credential.invitation($0).encoded } }
            + [Credential.voucher(voucher).encoded, Credential.custom([1, 2, 3]).encoded]
            + revocations.compactMap { $0?.encoded }
    }()

    @Sendable static func credential() -> [[UInt8]] {
        credentials + [list { $0.write(credentials[0]) }, list { $0.write(Hash32.zero) }]
    }
}
