import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import Testing

@testable import StarlingAdmission

@Suite("The built-in admission rules")
struct AdmissionRulesTests {
    private var rules = AdmissionRules()
    private var request = AdmissionRequest(
        id: member.publicKey.nodeID, address: IPAddress("34.1.2.3"), network: network, unixTime: 999)

    private var refusal: String {
        if case .refuse(let reason) = rules.decide(request) { reason } else { "not refused" }
    }

    private mutating func add(_ revocation: Revocation) throws {
        #expect(try request.revocations.insert(revocation, network: network, founders: [founder.address]))
    }

    @Test(arguments: [
        ("34.1.2.0/24", "34.1.2.255", true), ("34.1.2.0/24", "34.1.3.0", false), ("34.1.2.77/23", "34.1.3.0", true),
        ("0.0.0.0/0", "255.0.0.1", true), ("0.0.0.0/0", "::1", false), ("::/0", "34.1.2.3", false),
        ("34.1.2.3", "34.1.2.2", false), ("2001:db8::/32", "2001:db8:ffff::1", true),
        ("2001:db8::/32", "2001:db9::", false),
        ("2001:db8::/127", "2001:db8::1", true), ("2001:db8::/127", "2001:db8::2", false),
    ])
    func ranges(range: String, address: String, isInside: Bool) throws {
        #expect(try #require(AddressRange(range)).contains(#require(IPAddress(address))) == isInside)
    }

    @Test(arguments: ["", "/8", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "::/129", "10.0.0.0/8/8", "example.org/8"])
    func invalidRanges(text: String) { #expect(AddressRange(text) == nil) }

    @Test mutating func rangesApplyEvenToListedNodesAndExcludeRelayedOnes() throws {
        rules.allowlist = Allowlist([EnodeURL(publicKey: member.publicKey, host: nil, tcpPort: 0)])
        rules.networks = [try #require(AddressRange("34.1.0.0/16"))]
        #expect(rules.decide(request) == .admit(nil))
        request.address = IPAddress("34.2.0.1")
        #expect(refusal.contains("outside"))
        request.address = nil
        #expect(refusal.contains("relayed"))
    }

    @Test(arguments: [
        ("@34.1.2.3:1", true, false), ("@34.1.2.4:30303", false, false), ("", true, true),
        ("@0.0.0.0:30303", true, true),
        ("@node.example:30303", true, true),
    ])
    mutating func anEntryWithAnAddressAdmitsOnlyThere(host: String, isAdmitted: Bool, ifRelayed: Bool) throws {
        rules.allowlist = Allowlist([try EnodeURL("enode://\(member.publicKey.hex)\(host)")])
        #expect((rules.decide(request) == .admit(nil)) == isAdmitted)
        request.address = nil
        #expect((rules.decide(request) == .admit(nil)) == ifRelayed)
        (request.id, request.isConfigured) = (stranger.publicKey.nodeID, true)
        #expect(refusal == "it is not on the allowlist")
    }

    @Test mutating func anInvitationMustBeForThisKeyNetworkAndTime() throws {
        rules.founders = [founder.address]
        #expect(rules.decide(request) == .requireCredential("it has no invitation"))
        request.credential = .invitation(try chain()[2])
        #expect(rules.decide(request) == .admit(Sponsor(id: sponsor.address, slots: 4)))
        let valid = request
        // The middle link expires first.
        request.unixTime = 1000
        #expect(refusal == "its invitation expired on 1970-01-01 00:16 UTC")
        (request, request.id) = (valid, stranger.publicKey.nodeID)
        #expect(refusal.contains("another key"))
        (request, request.network) = (valid, .zero)
        #expect(refusal.contains("another network"))
        (request, rules.founders) = (valid, [stranger.address])
        #expect(refusal.contains("not a founder"))
    }

    @Test mutating func aMemberRevokesOnlyItsDescendants() throws {
        let chain = try chain()
        (rules.founders, request.credential) = ([founder.address], .invitation(chain[2]))
        let unrelated = try Invitation(of: stranger.address, network: network, expiry: 9, depth: 1, by: founder)
        try add(Revocation(of: member.address, by: stranger, invitation: unrelated))
        try add(Revocation(of: sponsor.address, by: inviter, invitation: chain[1]))
        #expect(refusal == "not refused")
        try add(Revocation(of: inviter.address, by: sponsor, invitation: chain[0]))
        #expect(refusal == "its inviter \(inviter.address.checksummed) was revoked")
    }

    @Test mutating func aFoundersRevocationOverridesTheAllowlist() throws {
        rules.founders = [founder.address]
        rules.allowlist = Allowlist([EnodeURL(publicKey: member.publicKey, host: nil, tcpPort: 0)])
        #expect(rules.decide(request) == .admit(nil))
        try add(Revocation(of: member.address, network: network, by: founder))
        #expect(refusal == "its key was revoked")
    }

    @Test mutating func stakeBuysWholeSlots() throws {
        (rules.stakePerSlot, rules.founders) = (100, [founder.address])
        request.credential = .voucher(StakeVoucher(for: member.address, network: network, expiry: 1000, by: sponsor))
        #expect(refusal.contains("can't be checked"))
        request.stake = 99
        #expect(refusal.contains("has a stake of 99 wei"))
        for (stake, slots) in [(UInt256(100), 1), (399, 3), (.max, Int(UInt32.max))] {
            request.stake = stake
            #expect(rules.decide(request) == .admit(Sponsor(id: sponsor.address, slots: slots)))
        }
        try add(Revocation(of: sponsor.address, network: network, by: founder))
        #expect(refusal.hasSuffix("was revoked"))
        (request.credential, request.isConfigured) = (nil, true)
        #expect(rules.decide(request) == .admit(nil))
    }

    @Test mutating func aKindOfCredentialThatIsNotEnabledAdmitsNobody() throws {
        rules.stakePerSlot = 1
        request.credential = .invitation(try chain()[2])
        #expect(refusal == "it has no stake voucher")
        (rules.stakePerSlot, rules.founders, request.stake) = (nil, [founder.address], .max)
        request.credential = .voucher(StakeVoucher(for: member.address, network: network, expiry: 1000, by: founder))
        #expect(refusal == "it has no invitation")
    }
}
