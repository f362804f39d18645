import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDHT

/// One node whose datagrams the test reads and writes.
final class DrivenNode {
    var node: DHTNode
    var context = SocketContext<DHTEvent>(
        now: Instant(unixSeconds: 1_760_000_100), random: NodeRandom(seed: 1), files: MemoryFiles())

    init(_ options: DHTOptions = DHTOptions()) {
        node = DHTNode(options)
        node.handle(.bound(port: 6881), &context)
        context.events = []
    }

    func wait(seconds: Int) {
        context = SocketContext(now: context.now + .seconds(seconds), random: context.random, files: context.files)
    }

    func takeSent() -> [(message: Bencode, to: Endpoint)] {
        defer { context.effects = [] }
        return context.effects.compactMap {
            guard case .sendDatagram(let bytes, let to) = $0, let message = try? BencodeReader.parse(bytes[...]) else {
                return nil
            }
            return (message, to)
        }
    }

    func query(_ method: String, _ arguments: [String: Bencode], from sender: Endpoint = stranger) -> Bencode? {
        let all = arguments.merging(["id": .bytes(Hash20(number: 0).bytes)]) { first, _ in first }
        let body = Bencode.dictionary(Dictionary(uniqueKeysWithValues: all.map { (Array($0.utf8), $1) }))
        let message = Bencode([
            "t": Bencode("aa"), "y": Bencode("q"), "q": Bencode(method), "a": body, "ro": Bencode(1),
        ])
        node.handle(.datagram(message.encoded, from: sender), &context)
        return takeSent().first?.message
    }

    func token(for sender: Endpoint = stranger) -> Bencode {
        query("get", ["target": .bytes(Hash20().bytes)], from: sender)?["r"]?["token"] ?? Bencode("")
    }

    /// Returns the error code, 0 for success, or nil without a response.
    func write(_ method: String, _ arguments: [String: Bencode], from sender: Endpoint = stranger) -> Int64? {
        let all = arguments.merging(["token": token(for: sender)]) { first, _ in first }
        return query(method, all, from: sender).map { $0["e"]?.list?.first?.integer ?? 0 }
    }

    func respond(to query: Bencode, _ body: KRPCBody, from sender: Endpoint) {
        let bytes = body.response(to: Endpoint(ip: .v4(0x0505_0505), port: 1), transaction: query["t"]?.bytes ?? [])
        node.handle(.datagram(bytes, from: sender), &context)
    }
}

let stranger = DHTNetwork.endpoint(0)

@Suite("One DHT node on the wire")
struct WireTests {
    let driven = DrivenNode()
    let strangerID = Bencode.bytes(Hash20(number: 0).bytes)

    private func fields(_ item: DHTItem, _ changes: [String: Bencode] = [:]) throws -> [String: Bencode] {
        let value = try #require(item.signed)
        return [
            "k": .bytes(value.publicKey.bytes), "salt": .bytes(value.salt), "seq": .integer(value.sequence),
            "sig": .bytes(value.signature), "v": try BencodeReader.parse(value.bencoded[...]),
        ].merging(changes) { $1 }
    }

    /// A client that has joined through `stranger`.
    private func client() throws -> DrivenNode {
        let client = DrivenNode(DHTOptions(bootstrap: [stranger], isReadOnly: true))
        for _ in 0..<2 {
            client.respond(
                to: try #require(client.takeSent().first).message, KRPCBody(["id": strangerID]), from: stranger)
        }
        return client
    }

    @Test func theVectorsOfBEP44() throws {
        #expect(DHTItem(Bencode("Hello World!")).key.hex == "e5f96f6f38320f0f33959cb4d3d656452117aadb")
        let publicKey = try #require(Hash32(hex: "77ff84905a91936367c01360803104f92432fcd904a43511876df5cdf3e7e548"))
        for (salt, key, signature) in [
            (
                "", "4a533d47ec9c7d95b1ad75f576cffc641853b750",
                "305ac8aeb6c9c151fa120f120ea2cfb923564e11552d06a5d856091e5e853cff"
                    + "1260d3f39e4999684aa92eb73ffd136e6f4f3ecbfda0ce53a1608ecd7ae21f01"
            ),
            (
                "foobar", "411eba73b6f087ca51a3795d9c8c938d365e32c1",
                "6834284b6b24c3204eb2fea824d82f88883a3d95e8b4a21b8c0ded553d17d17d"
                    + "df9a8a7104b1258f30bed3787e6cb896fca78c58f8e03b5f18f14951a87d9a08"
            ),
        ] {
            let value = SignedValue(
                publicKey: publicKey, salt: Array(salt.utf8), sequence: 1, bencoded: Array("12:Hello World!".utf8),
                signature: try #require([UInt8](hex: signature)))
            #expect(
                value.isAuthentic && DHTItem.signed(value).key.hex == key && value.value == Array("Hello World!".utf8))
        }
    }

    @Test func signingKeys() throws {
        // RFC 8032, section 7.1, test 1.
        let seed = try #require([UInt8](hex: "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60"))
        let key = try #require(DHTSigningKey(seed: seed))
        #expect(key.publicKey.hex == "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a")
        #expect(DHTSigningKey(seed: [1]) == nil && !"\(key)".contains("seed"))
        #expect(try key.sign(Array(repeating: 0, count: 996), sequence: 0).bencoded.count == 1000)
        #expect(throws: DHTError.valueTooLarge(bytes: 1001)) {
            try key.sign(Array(repeating: 0, count: 997), sequence: 0)
        }
        #expect(throws: DHTError.invalidValue) { try key.sign([], sequence: -1) }
        #expect(throws: DHTError.invalidValue) { try key.sign(bencoded: Array("i1ei2e".utf8), salt: [], sequence: 1) }
    }

    @Test func eachBadPutHasItsErrorCode() throws {
        let newer = try signed("b", 3)
        let rounds: [([String: Bencode], Int64)] = [
            (try fields(signed("a", 2)), 0), (try fields(signed("a", 2), ["cas": Bencode(1)]), 0),
            (try fields(newer, ["token": Bencode("forged")]), 203), (try fields(newer, ["k": Bencode("short")]), 203),
            (["v": .bytes(Array(repeating: 0, count: 997))], 205), (try fields(newer, ["v": Bencode("c")]), 206),
            (try fields(newer, ["salt": .bytes(Array(repeating: 0, count: 65))]), 207),
            (try fields(newer, ["cas": Bencode(1)]), 301), (try fields(signed("b", 1)), 302),
            (try fields(signed("b", 2)), 302), (try fields(newer, ["cas": Bencode(2)]), 0),
        ]
        #expect(rounds.map { driven.write("put", $0.0) } == rounds.map(\.1))
        #expect(driven.write("vote", [:]) == 204)
        let response = driven.query("get", ["target": .bytes(newer.key.bytes), "seq": Bencode(3)])
        #expect(response?["r"]?["seq"] == Bencode(3) && response?["r"]?["v"] == nil)
        #expect(response?["ip"] == .bytes(stranger.compact))
    }

    @Test func tokensAreBoundToTheAddressAndExpire() {
        let arguments = ["token": driven.token(), "info_hash": strangerID, "port": Bencode(1)]
        #expect(driven.write("announce_peer", arguments, from: DHTNetwork.endpoint(1)) == 203)
        driven.wait(seconds: 300)
        #expect(driven.write("announce_peer", arguments) == 0)
        driven.wait(seconds: 300)
        #expect(driven.write("announce_peer", arguments) == 203)
    }

    @Test func oneAddressGetsAShareOfTheStores() {
        let codes = (0..<1700).map { number in
            driven.wait(seconds: 1)
            return driven.write("put", ["v": Bencode(number)])
        }
        #expect(codes.count { $0 == 0 } == 1638 && codes.last == 202)
        #expect(driven.write("put", ["v": Bencode(-1)], from: DHTNetwork.endpoint(1)) == 0)
        for port in 1...9 { _ = driven.write("announce_peer", ["info_hash": strangerID, "port": Bencode(port)]) }
        #expect(driven.node.server.providers.count == 4)
        for index in 1...120 {
            _ = driven.write(
                "announce_peer", ["info_hash": strangerID, "port": Bencode(1)], from: DHTNetwork.endpoint(index))
        }
        #expect(driven.node.server.providers.count == 100)
    }

    @Test func aFullStoreEvictsFromTheLargestSource() throws {
        var store = ItemStore()
        try store.put(DHTItem(Bencode("rare")), cas: nil, from: stranger, &driven.context)
        for number in 0..<8300 {
            try store.put(DHTItem(Bencode(number)), cas: nil, from: ItemStore.local, &driven.context)
        }
        #expect(store.count == 8192 && store[DHTItem(Bencode("rare")).key] != nil)
    }

    @Test func responsesToOneAddressAreLimited() {
        let value = Bencode.bytes(Array(repeating: 0, count: 990))
        #expect(driven.write("put", ["v": value], from: DHTNetwork.endpoint(1)) == 0)
        let get = ["target": Bencode.bytes(DHTItem(value).key.bytes)]
        let answered = (2000..<2200).count {
            driven.query("get", get, from: Endpoint(ip: stranger.ip, port: $0)) != nil
        }
        #expect((50...70).contains(answered))
        #expect(driven.query("get", get, from: DHTNetwork.endpoint(1)) != nil)
    }

    @Test func onlyTheQueriedEndpointCanRespond() throws {
        let client = DrivenNode(DHTOptions(bootstrap: [stranger], isReadOnly: true))
        let (ping, body) = (try #require(client.takeSent().first).message, KRPCBody(["id": strangerID]))
        #expect(ping["ro"] == Bencode(1) && client.query("ping", [:]) == nil)
        client.respond(to: ping, body, from: Endpoint(ip: stranger.ip, port: 6882))
        client.respond(to: Bencode(["t": Bencode("abcd")]), body, from: stranger)
        #expect(client.node.table.entries.isEmpty)
        client.respond(to: ping, body, from: stranger)
        #expect(client.node.table.entries.count == 1)
    }

    @Test func aPublicNodeCannotNamePrivateAddresses() throws {
        let client = try client()
        let named = ["127.0.0.1:6881", "10.0.0.1:6881", "169.254.0.9:6881", "224.0.0.1:6881", "35.0.0.1:6881"]
            .compactMap { Endpoint($0) }
        let nodes = named.enumerated().flatMap { Hash20(number: $0 + 1).bytes + $1.compact }
        client.node.handle(command: DHTCommand(request: 1, .findProviders(Hash20())), &client.context)
        let body = KRPCBody([
            "id": strangerID, "nodes": .bytes(nodes), "values": .list(named.map { .bytes($0.compact) }),
        ])
        client.respond(to: try #require(client.takeSent().first).message, body, from: stranger)
        let sent = client.takeSent()
        try #require(sent.map(\.to) == [named[4]])
        client.respond(to: sent[0].message, KRPCBody(["id": .bytes(Hash20(number: 5).bytes)]), from: named[4])
        #expect(client.context.events == [.completed(request: 1, .success(.providers([named[4]])))])
    }

    @Test func valuesAreVerifiedAsReceived() throws {
        let unsorted = Array("d1:bi1e1:ai2ee".utf8)
        let item = DHTItem.immutable(bencoded: unsorted)
        let real = try #require(try signed("a", 1).signed)
        func signedBody(sequence: Int) -> KRPCBody {
            KRPCBody(
                [
                    "id": strangerID, "k": .bytes(real.publicKey.bytes), "seq": Bencode(sequence),
                    "sig": .bytes(real.signature),
                ], value: real.bencoded)
        }
        let rounds: [(DHTCommand.Action, KRPCBody, DHTItem?)] = [
            (.get(item.key), KRPCBody(["id": strangerID], value: unsorted), item),
            (.get(item.key), KRPCBody(["id": strangerID], value: Array("1:x".utf8)), nil),
            (getSigned, signedBody(sequence: 1), .signed(real)), (getSigned, signedBody(sequence: 2), nil),
        ]
        for (action, body, expected) in rounds {
            let client = try client()
            client.node.handle(command: DHTCommand(request: 1, action), &client.context)
            client.respond(to: try #require(client.takeSent().first).message, body, from: stranger)
            #expect(client.context.events == [.completed(request: 1, .success(.item(expected)))])
        }
    }

    @Test func aProviderReturnsTheAddressThatTheAskerHasReported() throws {
        let node = DrivenNode(DHTOptions(bootstrap: [stranger]))
        node.node.handle(command: DHTCommand(request: 1, .provide(Hash20(), port: 7000)), &node.context)
        node.respond(to: try #require(node.takeSent().first).message, KRPCBody(["id": strangerID]), from: stranger)
        _ = node.takeSent()
        let search = ["info_hash": Bencode.bytes(Hash20().bytes)]
        #expect(node.query("get_peers", search)?["r"]?["values"] == .list([.bytes([5, 5, 5, 5, 0x1b, 0x58])]))
        #expect(node.query("get_peers", search, from: DHTNetwork.endpoint(1))?["r"]?["values"] == nil)
    }

    @Test(arguments: [(0x2200_0001, 10), (0x0a00_0001, 80), (0x7f00_0001, 80)] as [(UInt32, Int)])
    func subnetLimitsApplyToPublicAddressesOnly(ip: UInt32, expected: Int) {
        var (table, random) = (RoutingTable(localID: Hash20(number: 1)), NodeRandom(seed: 1))
        for number in 0..<200 {
            let id = table.localID.randomID(sharing: number / 20, using: &random)
            let contact = DHTContact(id: id, endpoint: Endpoint(ip: .v4(ip), port: UInt16(2000 + number)))
            _ = table.responded(contact, reportedIP: nil, now: driven.context.now)
        }
        #expect(table.entries.count == expected)
    }

    @Test(arguments: [SocketInput.stopping, .bindFailed("in use")]) func waitingCommandsFailWhenTheNodeStops(
        input: SocketInput
    ) {
        var node = DHTNode(DHTOptions())
        node.handle(command: DHTCommand(request: 1, .get(Hash20())), &driven.context)
        node.handle(input, &driven.context)
        node.handle(command: DHTCommand(request: 2, .get(Hash20())), &driven.context)
        #expect(
            Array(driven.context.events.suffix(2)) == [1, 2].map { .completed(request: $0, .failure(.notRunning)) })
    }
}
