import StarlingAdmission
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO

let network = Keccak256.hash("network".utf8)
let (founder, sponsor, inviter, member, stranger) = (key(0), key(1), key(2), key(3), key(4))

func key(_ number: UInt64) -> PrivateKey {
    var random = NodeRandom(seed: number, stream: 48)
    return PrivateKey.generate(using: &random)
}

extension PrivateKey {
    var address: Address { publicKey.address }
}

/// The invitations of `sponsor`, `inviter` and `member`, which expire at 3000, 1000 and 2000.
func chain() throws -> [Invitation] {
    let first = try Invitation(of: sponsor.address, network: network, expiry: 3000, depth: 2, by: founder)
    let second = try first.inviting(inviter.address, expiry: 1000, depth: 1, by: sponsor)
    return [first, second, try second.inviting(member.address, expiry: 2000, by: inviter)]
}
