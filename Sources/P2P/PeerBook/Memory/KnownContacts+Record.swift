import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

extension KnownContacts.Entry {
    /// - Parameter anchorRank: 1 for the peer to dial first, and so on; nil if it isn't an anchor.
    func record(anchorRank: Int?) -> PeerRecord {
        .make(.contact, contact.id.bytes) { list in
            list.write(contact.publicKey)
            list.write(contact.ip.bytes)
            list.write(contact.udpPort)
            list.write(contact.tcpPort)
            list.write(lastMet.recorded)
            list.write(isProven)
            list.write(UInt64(anchorRank ?? 0))
            list.write(contact.record?.encoded ?? [])
            list.write(UInt64(contribution.rawValue))
        }
    }

    static func read(
        _ fields: inout RLPReader, now: Instant
    ) throws(RLPError) -> (entry: KnownContacts.Entry, anchorRank: Int?) {
        let key = try fields.read(PublicKey.self)
        guard let ip = IPAddress(bytes: try fields.readBytes(limit: 16)), key.isOnCurve else { throw .invalidValue }
        let ports = (try fields.read(UInt16.self), try fields.read(UInt16.self))
        var entry = KnownContacts.Entry(
            contact: NodeContact(publicKey: key, ip: ip, udpPort: ports.0, tcpPort: ports.1),
            lastMet: min(try fields.instant(), now), isProven: try fields.read(), contribution: .nothing)
        let rank = try fields.count()
        let record = try fields.readBytes(limit: NodeRecord.maxByteCount)
        if !record.isEmpty {
            guard let record = try? NodeRecord(encoded: record), record.publicKey == key else { throw .invalidValue }
            entry.contact.record = record
        }
        // Records from earlier releases end here.
        if !fields.isAtEnd {
            guard let contribution = Contribution(rawValue: try fields.read(UInt8.self)) else { throw .invalidValue }
            entry.contribution = contribution
        }
        return (entry, rank > 0 ? rank : nil)
    }
}

extension PublicKey {
    fileprivate var isOnCurve: Bool { (try? validated()) != nil }
}
