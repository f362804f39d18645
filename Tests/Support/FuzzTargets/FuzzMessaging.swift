import StarlingDevP2P
import StarlingEthCrypto
import StarlingMessaging
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Synchronization

/// Arbitrary frames of the messaging protocol, between the application's own operations.
package func fuzzMessaging(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    var session = MessagingSession()
    try session.reconnect()
    while !input.isAtEnd { try session.step(&input) }
    try session.finish()
}

private struct MessagingSession {
    private struct Echo: P2PRequest {
        typealias Response = Int
        static let messageName: String = "E"
    }

    private final class Replies: Sendable {
        let state: Mutex<(tickets: [UInt64], streams: [StreamHandle])> = Mutex(([], []))
    }

    private var host: CapabilityHost<MessageProtocol>
    private var node: HostContext<Never> = HostContext(now: Fixed.now, random: NodeRandom(seed: 1))
    private var connection: ConnectionID = .init(rawValue: 0)
    private var jobs: [ServingJob] = []
    private var lastTicket: UInt64 = 0
    private let replies: Replies = .init()

    init() {
        var messages = MessageProtocol("fuzz")
        messages.handle(Echo.self) { _, _ in 1 }
        host = CapabilityHost(messages)
    }

    mutating func step(_ input: inout FuzzInput) throws(BrokenProperty) {
        switch input.choice(10) {
        case let id where id < 4:
            let bytes = input.bytes(Int(input.byte()))
            let isValid = (try? MessageFrame(id: UInt8(id), payload: bytes[...])) != nil
            try call(.received(connection, index: 0, id: UInt8(id), payload: isValid ? bytes : RLPMender.mend(bytes)))
        case 4, 5:
            guard let operation = operation(&input) else { return }
            lastTicket += 1
            let reply = MessageCommand.Reply { [replies, lastTicket] result in
                replies.state.withLock { state in
                    state.tickets.append(lastTicket)
                    if let stream = try? result.get().stream { state.streams.append(stream) }
                }
            }
            try call(.commandReceived(MessageCommand(operation, ticket: lastTicket, reply: reply)))
        case 6:
            try call(.commandReceived(MessageCommand(.cancel, ticket: UInt64(input.byte()), reply: ReplyTo { _ in })))
        case 7:
            node.now = node.now + .milliseconds(1 << input.choice(16))
            try call(.deadlineReached)
        case 8:
            guard let job = jobs.popLast() else { return }
            job.job(bytes: 1).work()
            try call(.jobCompleted(ticket: job.ticket))
        default: try reconnect()
        }
    }

    private func operation(_ input: inout FuzzInput) -> MessageCommand.Operation? {
        guard let peer = host.peers.first, let message = try? PreparedMessage(Echo()) else { return nil }
        let streams = replies.state.withLock { $0.streams }
        let kind = input.choice(9)
        switch kind {
        case 0: return .send(message, to: peer, timeout: .seconds(1))
        case 1: return .request(message, to: peer, timeout: .seconds(1))
        case 2: return .receive(.of(Echo.self))
        case 3: return .openStream(message, to: peer, timeout: .seconds(1))
        case 4: return .acceptStream(.of(Echo.self))
        default:
            guard !streams.isEmpty else { return nil }
            let bytes = [UInt8](repeating: 0, count: 1 << input.choice(18))
            let operations: [StreamOperation] = [.read, .write(bytes), .finish, .close(reason: "")]
            return .stream(streams[input.choice(streams.count)], operations[kind - 5], timeout: .seconds(1))
        }
    }

    mutating func reconnect() throws(BrokenProperty) {
        try call(.left(connection, index: 0))
        jobs = []
        connection = ConnectionID(rawValue: connection.rawValue + 1)
        let key = Fixed.peerKeys[0].publicKey
        let peer = Peer(
            connection: connection, id: key.nodeID, publicKey: key, isInbound: true, clientID: "",
            endpoint: Fixed.endpoints[0])
        try call(.joined(peer, index: 0))
    }

    private mutating func call(_ call: HostCall) throws(BrokenProperty) {
        host.take(call, &node)
        for effect in exchange(&node.effects, with: []) {
            if case .reply(let reply) = effect { reply() }
            if case .serve(let job) = effect { jobs.append(job) }
            guard case .send(_, let message) = effect, let payload = message.rlp else { continue }
            var writer = RLPWriter()
            try? MessageFrame(id: message.id, payload: payload[...]).encode(into: &writer)
            try require(writer.bytes == payload, "a sent frame doesn't survive decoding")
        }
        try require(jobs.count <= 1, "one peer's synchronous handlers run concurrently")
    }

    mutating func finish() throws(BrokenProperty) {
        try call(.stopping)
        let tickets = replies.state.withLock { $0.tickets }.sorted()
        try require(tickets == Array(1..<lastTicket + 1), "an operation isn't answered exactly once")
    }
}

extension Seeds {
    /// Values without a shape, cancellation, an accepted stream, and an opened stream.
    @Sendable static func messaging() -> [[UInt8]] {
        let programs = [
            "0006c48310000002 0104c34581c0 0402 0205c4014581c0 08 0401 0304c3028001 0400 09",
            "0006c48310000002 0206c5014581c001 0206c5024581c001 0004c3c18002 0004c3c18001 08 0401 0601 0305c401800101",
            "0006c48310000002 0008c7c102024581c001 0404 0005c4c1040207 04050000 04060f00 0705 0003c2c101 0004c3c10502 070f",
            "0006c48310000002 0403 0007c6c10303824000 04060800 0003c2c101 04070000 0006c5c106038041 04050000 04080000",
        ]
        return programs.compactMap { [UInt8](hex: $0.filter { $0 != " " }) }
    }
}
