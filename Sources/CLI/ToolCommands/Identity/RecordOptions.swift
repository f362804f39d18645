import ArgumentParser
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingNodeCommands
import StarlingNodeRecord
import StarlingPrimitives

/// The options for the endpoint in an ENR that `enr new` or `key to-enr` signs.
struct RecordOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "IP address of the node, or one IPv4 and one IPv6 address separated by a comma.", valueName: "ip"))
    var ip = "127.0.0.1"

    @Option(
        help: ArgumentHelp("TCP port for peers; 0 for a discovery-only node.", valueName: "port"))
    var tcp: UInt16 = 30303

    @Option(help: ArgumentHelp("UDP port for discovery.", valueName: "port"))
    var udp: UInt16 = 30303

    func validate() throws { _ = try addresses }

    private var addresses: [IPAddress] {
        get throws {
            let texts = HTTPOptions.list(ip)
            let addresses = texts.compactMap { IPAddress($0) }
            guard (1...2).contains(texts.count), addresses.count == texts.count,
                Set(addresses.map(\.isV4)).count == addresses.count
            else { throw ValidationError("--ip \(ip): use an IPv4 address, an IPv6 address, or one of each") }
            return addresses
        }
    }

    /// Signs a record with this endpoint and further entries, as raw RLP.
    func record(
        seq: UInt64, entries: [(key: String, value: [UInt8])] = [], by key: PrivateKey
    ) throws -> NodeRecord {
        var draft = NodeRecordDraft()
        for address in try addresses {
            draft.set(address.isV4 ? NodeRecord.Key.ip : NodeRecord.Key.ip6, bytes: address.bytes)
        }
        draft.set(NodeRecord.Key.tcp, integer: tcp == 0 ? nil : UInt64(tcp))
        draft.set(NodeRecord.Key.udp, integer: UInt64(udp))
        for (name, value) in entries { draft.set(name, rlp: value) }
        do {
            return try draft.signed(seq: seq, by: key)
        } catch {
            throw CleanExit.failure("the record can't be signed: \(error)")
        }
    }
}
