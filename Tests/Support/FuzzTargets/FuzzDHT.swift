import StarlingBencode
import StarlingDHT
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// A DHT node that receives hostile datagrams: raw ones, queries with a valid token, and responses to its own queries.
package func fuzzDHT(_ bytes: [UInt8]) throws(BrokenProperty) {
    var program = DHTProgram()
    var input = FuzzInput(bytes)
    try program.handle(.bound(port: 6881))
    while !input.isAtEnd { try program.step(&input) }
    try program.handle(.stopping)
    try require(program.pending.isEmpty, "a command has no result")
}

private struct DHTProgram {
    static let item = DHTItem(Bencode("value"))
    static let signed = try? DHTSigningKey(seed: Seeds.noise(32, 1))?.sign([1], sequence: 1)
    static let methods = ["ping", "find_node", "get_peers", "announce_peer", "get", "put"]
    /// All are public, so the node must never send to a private address.
    static let peers = (0..<4).map { Endpoint(ip: .v4(0x2200_0001 + $0 << 8), port: 6881) }

    private var node = DHTNode(DHTOptions(bootstrap: [peers[0]]))
    private var context = SocketContext<DHTEvent>(now: Fixed.now, random: NodeRandom(seed: 1), files: MemoryFiles())
    private(set) var pending: Set<UInt64> = []
    private var requestCount: UInt64 = 0
    private var queries: [(transaction: Bencode, to: Endpoint)] = []
    private var token = Bencode("")

    mutating func step(_ input: inout FuzzInput) throws(BrokenProperty) {
        switch input.choice(5) {
        case 0: try handle(.datagram(input.block(), from: Self.peers[input.choice(4)]))
        case 1:
            let (method, sender) = (Self.methods[input.choice(6)], Self.peers[input.choice(4)])
            let arguments = Array("d1:ad5:token".utf8) + token.encoded + input.block()
            let rest = Array("e1:q".utf8) + Bencode(method).encoded + Array("1:t1:a1:y1:qe".utf8)
            try handle(.datagram(arguments + rest, from: sender))
        case 2:
            let (index, results) = (input.choice(max(1, queries.count)), input.block())
            guard !queries.isEmpty else { return }
            let query = queries.remove(at: index)
            let rest = Array("e1:t".utf8) + query.transaction.encoded + Array("1:y1:re".utf8)
            try handle(.datagram(Array("d1:rd".utf8) + results + rest, from: query.to))
        case 3:
            let now = context.now + .milliseconds(1 << input.choice(23))
            context = SocketContext(now: now, random: context.random, files: context.files)
            try handle(.deadlineReached)
            try require(node.deadline ?? .distantFuture > now, "a deadline stays due")
        default:
            let actions: [DHTCommand.Action] = [
                .get(Self.item.key), .getSigned(publicKey: Self.signed?.publicKey ?? Hash32(), salt: []),
                .put(Self.item, republishes: true), .put(Self.signed.map { .signed($0) } ?? Self.item, cas: 0),
                .provide(Self.item.key, port: nil), .findProviders(Self.item.key), .withdraw(Self.item.key),
                .addBootstrap([Self.peers[1]]),
            ]
            requestCount += 1
            pending.insert(requestCount)
            node.handle(command: DHTCommand(request: requestCount, actions[input.choice(actions.count)]), &context)
            try checkOutput()
        }
    }

    mutating func handle(_ input: SocketInput) throws(BrokenProperty) {
        node.handle(input, &context)
        try checkOutput()
    }

    private mutating func checkOutput() throws(BrokenProperty) {
        for case .sendDatagram(let bytes, let endpoint) in context.effects {
            try require(bytes.count <= 1472 && !endpoint.ip.isLAN, "\(bytes.count) bytes are sent to \(endpoint)")
            guard let message = try? BencodeReader.parse(bytes[...]), let transaction = message["t"] else {
                throw BrokenProperty("the node sends an invalid message")
            }
            if message["y"] == Bencode("q") { queries.append((transaction, endpoint)) }
            token = message["r"]?["token"] ?? token
        }
        for case .completed(let request, let result) in context.events {
            try require(pending.remove(request) != nil, "a command has two results")
            guard case .success(.item(let found?)) = result else { continue }
            try require(found == Self.item || found.signed == Self.signed, "a forged value is returned")
        }
        (context.effects, context.events) = ([], [])
    }
}

extension Seeds {
    @Sendable static func dht() -> [[UInt8]] {
        let (key, signed) = (Bencode.bytes(DHTProgram.item.key.bytes), DHTProgram.signed)
        let nodes = Bencode.bytes(noise(20, 3) + DHTProgram.peers[1].compact + noise(20, 4) + [10, 0, 0, 1, 26, 225])
        let id = Bencode.bytes(noise(20, 2))
        let bodies = [
            Bencode(["id": id, "target": key, "info_hash": key, "port": Bencode(1), "v": Bencode("value")]),
            Bencode([
                "id": id, "target": key, "k": signed.map { .bytes($0.publicKey.bytes) }, "seq": Bencode(1),
                "sig": signed.map { .bytes($0.signature) }, "v": Bencode.bytes([1]),
            ]),
            Bencode([
                "id": id, "nodes": nodes, "self": Bencode(1), "values": .list([.bytes(DHTProgram.peers[2].compact)]),
            ]),
        ].map { Array($0.encoded.dropFirst().dropLast()) }
        let queries = bodies.prefix(2).map { body in
            FuzzOutput.program { output in
                for method: UInt8 in [4, 5, 3, 2] {
                    output.put(1, method, 0)
                    output.put(block: body)
                }
                output.put(3, 22, 0)
                output.put(block: Array("d1:eli201e1:xe1:t4:abcd1:y1:ee".utf8))
            }
        }
        let responses = zip([0, 1, 2, 5] as [UInt8], [0, 1, 0, 2]).map { command, body in
            FuzzOutput.program { output in
                output.put(4, command)
                for _ in 0..<4 {
                    output.put(2, 0)
                    output.put(block: bodies[body] + Array("5:token1:t".utf8))
                }
                output.put(3, 11, 3, 11, 3, 11, 3, 22)
            }
        }
        return queries + responses
    }
}
