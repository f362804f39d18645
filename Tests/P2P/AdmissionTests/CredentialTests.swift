import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import Testing

@testable import StarlingAdmission

@Suite("Credentials and revocations")
struct CredentialTests {
    @Test func decodingRecoversTheSigners() throws {
        let encoded = Credential.invitation(try chain()[2]).encoded
        guard case .invitation(let decoded) = try Credential(encoded: encoded) else { throw CredentialError.wrongKind }
        #expect(decoded.links.map(\.issuer) == [founder, sponsor, inviter].map(\.address))
        #expect(decoded.sponsor == sponsor.address && decoded.holder == member.address && decoded.expiry == 1000)

        let voucher = Credential.voucher(StakeVoucher(for: member.address, network: network, expiry: 5, by: sponsor))
        for credential in [voucher, .custom([1, 2, 3])] {
            #expect(try Credential(encoded: credential.encoded) == credential)
        }
        let revocation = try Revocation(of: member.address, by: inviter, invitation: chain()[1])
        #expect(try Revocation(encoded: revocation.encoded) == revocation)
        #expect(throws: CredentialError.wrongKind) { try Credential(encoded: revocation.encoded) }
        #expect(throws: CredentialError.wrongKind) { try Revocation(encoded: encoded) }
    }

    /// A changed byte may still decode, but then it is no longer signed by the founder.
    @Test func everyByteOfAnInvitationIsSigned() throws {
        let encoded = Credential.invitation(try chain()[2]).encoded
        for index in encoded.indices {
            var changed = encoded
            changed[index] ^= 1
            if case .invitation(let decoded)? = try? Credential(encoded: changed) {
                #expect(decoded.founder != founder.address, "byte \(index)")
            }
            #expect(throws: CredentialError.self) { try Credential(encoded: Array(encoded[..<index])) }
        }
        #expect(throws: CredentialError.malformed) { try Credential(encoded: encoded + [0]) }
    }

    @Test func oversizedBytesAreRefusedUnread() {
        #expect(throws: CredentialError.oversized(bytes: 1031)) {
            try Credential(encoded: Credential.custom([UInt8](repeating: 1, count: 1024)).encoded)
        }
    }

    @Test func onlyAHolderWithDepthCanInviteOrRevoke() throws {
        let chain = try chain()
        #expect(throws: CredentialError.notHolder) { try chain[0].inviting(member.address, expiry: 1, by: stranger) }
        #expect(throws: CredentialError.depthExceeded) {
            try chain[2].inviting(stranger.address, expiry: 1, by: member)
        }
        #expect(throws: CredentialError.depthExceeded) {
            try chain[1].inviting(stranger.address, expiry: 1, depth: 1, by: inviter)
        }
        #expect(throws: CredentialError.depthExceeded) {
            try Invitation(of: member.address, network: network, expiry: 1, depth: 3, by: founder)
        }
        #expect(throws: CredentialError.notHolder) {
            try Revocation(of: member.address, by: stranger, invitation: chain[1])
        }
        #expect(throws: CredentialError.depthExceeded) {
            try Revocation(of: inviter.address, by: member, invitation: chain[2])
        }
    }

    /// Each link is validly signed, but they weren't issued as a chain.
    @Test(arguments: [(stranger, UInt8(0), CredentialError.notHolder), (sponsor, 1, .depthExceeded)])
    func splicedLinksAreRefused(signer: PrivateKey, depth: UInt8, error: CredentialError) throws {
        let parts = [
            try Invitation(of: sponsor.address, network: network, expiry: 9, depth: 1, by: founder),
            try Invitation(of: member.address, network: network, expiry: 9, depth: depth, by: signer),
        ]
        let links = try parts.flatMap { part in
            var writer = RLPWriter()
            part.writeLinks(to: &writer)
            var reader = RLPReader(writer.bytes)
            return try reader.readList().remaining
        }
        let spliced = SignedObject.invitation.encode { fields in
            fields.write(network)
            fields.list { $0.writeRaw(links) }
        }
        #expect(throws: error) { try Credential(encoded: spliced) }
    }

    @Test func aListAcceptsOnlyRevocationsThatDeriveFromItsFounders() throws {
        var list = RevocationList()
        func insert(_ revocation: Revocation) throws(RevocationError) -> Bool {
            try list.insert(revocation, network: network, founders: [founder.address])
        }
        let valid = Revocation(of: member.address, network: network, by: founder)
        #expect(try [insert(valid), insert(valid)] == [true, false])
        #expect(throws: RevocationError.unauthorized) {
            try insert(Revocation(of: member.address, network: network, by: stranger))
        }
        #expect(throws: RevocationError.otherNetwork) {
            try insert(Revocation(of: inviter.address, network: .zero, by: founder))
        }
        #expect(throws: RevocationError.subjectIsFounder) {
            try insert(Revocation(of: founder.address, network: network, by: founder))
        }
        #expect(list.count == 1)
    }

    @Test func anInviteeCannotUseUpItsSponsorsShare() throws {
        var list = RevocationList()
        func revoke(_ number: Int, by signer: PrivateKey, _ invitation: Invitation) throws -> Bool {
            let subject = Address(lastBytesOf: Keccak256.hash("\(number)".utf8))
            let revocation = try Revocation(of: subject, by: signer, invitation: invitation)
            return try list.insert(revocation, network: network, founders: [founder.address])
        }
        let chain = try chain()
        for number in 0..<RevocationList.sponsorShare { #expect(try revoke(number, by: inviter, chain[1])) }
        #expect(throws: RevocationError.quotaExceeded) { try revoke(-1, by: inviter, chain[1]) }
        #expect(try revoke(-1, by: sponsor, chain[0]))
        let other = try Invitation(of: stranger.address, network: network, expiry: 1, depth: 1, by: founder)
        #expect(try revoke(-1, by: stranger, other))

        list = try RevocationList(stored: list.stored)
        #expect(throws: RevocationError.quotaExceeded) { try revoke(-2, by: inviter, chain[1]) }
    }

    @Test func theDigestIgnoresTheOrderOfArrival() throws {
        let all = [member, inviter, stranger].map { Revocation(of: $0.address, network: network, by: founder) }
        let digests = try [all, all.reversed(), all.dropLast()].map { revocations in
            var list = RevocationList()
            for one in revocations { _ = try list.insert(one, network: network, founders: [founder.address]) }
            return list.digest()
        }
        #expect(digests[0] == digests[1] && digests[0] != digests[2])
    }
}
