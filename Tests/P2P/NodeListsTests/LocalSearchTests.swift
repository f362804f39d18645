import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingNodeLists

@Suite("Nodes on the local network")
struct LocalSearchTests {
    private static let start = Instant(unixSeconds: 1_760_000_000)
    private static let sender = Endpoint(ip: .v4(0xc0a8_0107), port: 5353)

    private let record: NodeRecord
    private var random = NodeRandom(seed: 4)

    init() throws {
        var draft = NodeRecordDraft()
        draft.setAddress(.loopback)
        draft.set(NodeRecord.Key.tcp, integer: 30303)
        draft.set(NodeRecord.Key.udp, integer: 30304)
        // As large as a record can be: its text needs two strings.
        draft.set("zzz", rlp: [0xb8, 140] + [UInt8](repeating: 7, count: 140))
        record = try draft.signed(seq: 3, by: PrivateKey(hex: String(repeating: "5a", count: 32)))
    }

    @Test("A question and an announcement come back from their bytes")
    func roundTrips() {
        #expect(MulticastMessage(MulticastMessage.questionBytes) == .question)
        #expect(MulticastMessage(MulticastMessage.announcement(of: record)) == .answer([record.description]))
        // As `dig -p 5353 @224.0.0.251 PTR _devp2p._udp.local` asks, but for the number.
        let known = "00000000000100000000000007" + "5f646576703270" + "045f756470" + "056c6f63616c" + "00" + "000c0001"
        #expect(Hex.encode(MulticastMessage.questionBytes) == known)
    }

    @Test("Compressed names are read, and a pointer that leads nowhere earlier ends the message")
    func pointers() {
        let text = Array(record.description.utf8.prefix(20))
        func message(_ instance: [UInt8]) -> [UInt8] {
            // The question for the service is at 12.
            var bytes = MulticastMessage.questionBytes
            bytes[2] = 0x84
            bytes[7] = 1
            return bytes + instance + [0, 16, 0, 1, 0, 0, 0, 9, 0, 21, 20] + text
        }
        #expect(MulticastMessage(message([1, 97, 0xc0, 12])) == .answer([String(decoding: text, as: UTF8.self)]))
        #expect(MulticastMessage(message([1, 97, 0xc0, 38])) == nil, "to itself")
        #expect(MulticastMessage(message([1, 97, 0xc0, 255])) == nil, "beyond the end")
        #expect(MulticastMessage(message([0xc0, 12])) == nil, "the service has no text")
    }

    @Test("Whatever is cut or flipped, nothing but a valid record is taken")
    mutating func damaged() {
        let whole = MulticastMessage.announcement(of: record)
        var search = LocalSearch(now: Self.start)
        var now = Self.start
        func isSound(_ contacts: [NodeContact]) -> Bool { contacts.allSatisfy { $0.record == record } }
        for count in whole.indices {
            now = now + .seconds(1)
            let found = search.received(Array(whole[..<count]), from: Self.sender, now: now, using: &random)
            #expect(found.isEmpty)
        }
        for bit in 0..<8 * whole.count {
            now = now + .seconds(1)
            var bytes = whole
            bytes[bit / 8] ^= 1 << UInt8(bit % 8)
            #expect(isSound(search.received(bytes, from: Self.sender, now: now, using: &random)))
        }
    }

    private struct Member {
        var search: LocalSearch
        let record: NodeRecord
        var found: Set<Endpoint> = []
    }

    @Test("Two nodes learn of each other at the address that they send from, and soon fall silent")
    mutating func pair() throws {
        var draft = NodeRecordDraft()
        draft.set(NodeRecord.Key.tcp, integer: 7777)
        let other = try draft.signed(seq: 1, by: PrivateKey(hex: String(repeating: "6b", count: 32)))
        var nodes = [
            Member(search: LocalSearch(now: Self.start), record: record),
            Member(search: LocalSearch(now: Self.start + .seconds(40)), record: other),
        ]
        var sent = 0
        while let next = nodes.map(\.search.deadline).min(), next < Self.start + .seconds(1000) {
            for sender in nodes.indices where nodes[sender].search.deadline <= next {
                for bytes in nodes[sender].search.datagrams(announcing: nodes[sender].record, now: next) {
                    sent += 1
                    let from = Endpoint(ip: .v4(0xc0a8_0101 + UInt32(sender)), port: 5353)
                    for reader in nodes.indices {
                        let found = nodes[reader].search.received(bytes, from: from, now: next, using: &random)
                        nodes[reader].found.formUnion(found.map(\.tcpEndpoint))
                    }
                }
            }
        }
        let both: Set = [Endpoint(ip: .v4(0xc0a8_0101), port: 30303), Endpoint(ip: .v4(0xc0a8_0102), port: 7777)]
        #expect(nodes.allSatisfy { $0.found == both }, "its own datagrams return to a node")
        #expect(sent < 100)
    }

    @Test("A flood of records costs a limited number of signatures")
    mutating func flood() {
        var search = LocalSearch(now: Self.start)
        let bytes = MulticastMessage.announcement(of: record)
        let found = (0..<1000).map { _ in
            search.received(bytes, from: Self.sender, now: Self.start, using: &random).count
        }
        #expect(found.reduce(0, +) == 100)
    }

    @Test("Over IPv6 a node is at the link-local address of its interface, or at the one in its record")
    mutating func linkLocalSenders() throws {
        let source = Endpoint(ip: try #require(IPAddress("fe80::7%3")), port: 5353)
        var search = LocalSearch(now: Self.start)
        for (own, expected) in [
            (nil, source.ip), ("127.0.0.1", source.ip), ("::1", source.ip), ("fe80::9", source.ip),
            ("fd00::9", IPAddress("fd00::9")),
        ] as [(String?, IPAddress?)] {
            var draft = NodeRecordDraft()
            draft.setAddress(own.flatMap { IPAddress($0) })
            draft.set(NodeRecord.Key.tcp, integer: 7777)
            draft.set(NodeRecord.Key.udp, integer: 7778)
            let record = try draft.signed(seq: 1, by: PrivateKey(hex: String(repeating: "6b", count: 32)))
            let found = search.received(
                MulticastMessage.announcement(of: record), from: source, now: Self.start, using: &random)
            #expect(found.map(\.ip) == [expected] && found.first?.tcpPort == 7777 && found.first?.udpPort == 7778)
        }
    }
}
