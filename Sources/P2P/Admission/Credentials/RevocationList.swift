import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP

/// The revocations that a node has accepted.
///
/// Revocations never expire, so their number is limited. The founders and the members have separate quotas. Within the
/// members' quota, each sponsor (`Invitation.sponsor`) has one share, and the keys that descend from it have another,
/// so that they can't use up the sponsor's.
public struct RevocationList: Sendable {
    /// A verified revocation. It keeps the recovered addresses, so that a restart needs no signature recovery.
    private struct Entry: Sendable, RLPCodable {
        let subject: Address
        let issuer: Address
        /// The sponsor of the signer's invitation; zero if the signer is a founder.
        let sponsor: Address
        let encoded: [UInt8]

        var share: Share { sponsor.isZero ? .founders : sponsor == issuer ? .sponsor(sponsor) : .invitees(of: sponsor) }

        init(_ revocation: Revocation) {
            (subject, issuer, encoded) = (revocation.subject, revocation.issuer, revocation.encoded)
            sponsor = revocation.authority?.sponsor ?? Address()
        }

        init(from reader: inout RLPReader) throws(RLPError) {
            var list: RLPReader = try reader.readList()
            (subject, issuer, sponsor) = try (list.read(), list.read(), list.read())
            encoded = Array(try list.readBytes(limit: Credential.maxBytes))
            try list.expectEnd()
        }

        func encode(to writer: inout RLPWriter) {
            writer.list { list in
                for address in [subject, issuer, sponsor] { list.write(address) }
                list.write(encoded)
            }
        }
    }

    private enum Share: Hashable {
        case founders
        case sponsor(Address)
        case invitees(of: Address)
    }

    /// The quota of all founders together, and that of all members together.
    static let quota: Int = 4096
    /// The size of a sponsor's share, and of its invitees' share.
    static let sponsorShare: Int = 128

    private var entries: [Entry] = []
    /// The keys that have revoked each subject.
    private var issuers: [Address: Set<Address>] = [:]
    private var counts: [Share: Int] = [:]
    private var encodings: Set<[UInt8]> = []

    /// Creates an empty list.
    public init() {}

    /// Whether one of these keys has revoked `subject`.
    public func isRevoked(_ subject: Address, byAnyOf keys: Set<Address>) -> Bool {
        issuers[subject]?.isDisjoint(with: keys) == false
    }

    /// The first key in the invitation that a founder, or a key before it in the chain, has revoked; nil if there is none.
    public func revokedKey(in invitation: Invitation, founders: Set<Address>) -> Address? {
        var authorities: Set<Address> = founders
        return invitation.links.first { link in
            authorities.insert(link.issuer)
            return isRevoked(link.invitee, byAnyOf: authorities)
        }?.invitee
    }

    /// Returns encoded revocations, in the order of their arrival.
    func encoded(from start: Int, limit: Int) -> [[UInt8]] { entries[start...].prefix(limit).map(\.encoded) }

    var count: Int { entries.count }

    /// Whether the list has a revocation with exactly this encoding, which then needs no verification.
    func contains(encoded: [UInt8]) -> Bool { encodings.contains(encoded) }

    /// Returns a hash that doesn't depend on the order of arrival.
    ///
    /// - Complexity: O(n log n).
    func digest() -> Hash32 {
        let sorted: [Entry] = entries.sorted { ($0.subject, $0.issuer) < ($1.subject, $1.issuer) }
        return Keccak256.hash(sorted.flatMap { $0.subject.bytes + $0.issuer.bytes })
    }

    /// Adds a revocation. Its signer's invitation may have expired or been revoked, so that the order of arrival
    /// doesn't change the result.
    ///
    /// - Returns: false if the list already has it.
    mutating func insert(
        _ revocation: Revocation, network: Hash32, founders: Set<Address>
    ) throws(RevocationError) -> Bool {
        guard revocation.network == network else { throw .otherNetwork }
        guard founders.contains(revocation.authority?.founder ?? revocation.issuer) else { throw .unauthorized }
        guard !founders.contains(revocation.subject) else { throw .subjectIsFounder }
        guard !isRevoked(revocation.subject, byAnyOf: [revocation.issuer]) else { return false }
        let entry: Entry = Entry(revocation)
        let (own, byFounders): (Int, Int) = (counts[entry.share] ?? 0, counts[.founders] ?? 0)
        let hasCapacity: Bool =
            revocation.authority == nil ? own < Self.quota : own < Self.sponsorShare && count - byFounders < Self.quota
        guard hasCapacity else { throw .quotaExceeded }
        append(entry)
        return true
    }

    private mutating func append(_ entry: Entry) {
        entries.append(entry)
        issuers[entry.subject, default: []].insert(entry.issuer)
        counts[entry.share, default: 0] += 1
        encodings.insert(entry.encoded)
    }

    /// The encoding of the list for the node's store.
    var stored: [UInt8] {
        var writer: RLPWriter = RLPWriter()
        writer.write(list: entries)
        return writer.bytes
    }

    init(stored: [UInt8]) throws(RLPError) {
        var reader: RLPReader = RLPReader(stored)
        var list: RLPReader = try reader.readList()
        while !list.isAtEnd { append(try list.read()) }
    }
}

/// The reason that a node rejects a revocation.
public enum RevocationError: Error, Hashable, Sendable, CustomStringConvertible {
    /// It names another genesis hash.
    case otherNetwork
    /// Its signer is neither one of the node's founders nor invited by one.
    case unauthorized
    /// It names a founder. Founders are configured on each node, and can't be revoked.
    case subjectIsFounder
    /// The signer's quota of revocations is used up.
    case quotaExceeded

    public var description: String {
        switch self {
        case .otherNetwork: "it is for another network"
        case .unauthorized: "its signer is neither one of this node's founders nor invited by one"
        case .subjectIsFounder: "a founder can't be revoked; remove it from the founders of every node"
        case .quotaExceeded:
            "its signer's quota is used up (\(RevocationList.sponsorShare) per sponsor, and \(RevocationList.quota) "
                + "each for all members and all founders)"
        }
    }
}
