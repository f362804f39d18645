// Exchanges requests, one-way messages and topic messages with another instance, in both directions.
// Tests/Library/run also builds this file on the last release, so it uses only that release's API.
import StarlingP2P

enum Store {
    struct Reverse: P2PRequest {
        typealias Response = [UInt8]
        let bytes: [UInt8]
    }

    struct Note: P2PMessage, Equatable {
        let number: Int
        var label: String? = "note"
        var padding: [UInt8] = Array(repeating: 7, count: 100_000)
    }

    struct Done: P2PMessage { static let messageName: String = "Store.Done" }
}

struct Unhandled: P2PRequest { typealias Response = Int }
struct Mismatch: Error { let step: String }

func check(_ holds: Bool, _ step: String) throws { if !holds { throw Mismatch(step: step) } }

func failure(of request: some P2PRequest, at peer: RemotePeer, timeout: Duration = .seconds(60)) async -> MessageError?
{
    do { _ = try await peer.request(request, timeout: timeout) } catch { return error }
    return nil
}

func exchange(with peer: RemotePeer, on node: P2PNode, topic: P2PTopic<Store.Note>) async throws {
    // An abandoned request must not make either side send a frame that the other doesn't know.
    _ = await failure(of: Store.Reverse(bytes: [0]), at: peer, timeout: .zero)
    try await check(peer.request(Store.Reverse(bytes: [1, 2, 3]), timeout: .seconds(60)) == [3, 2, 1], "request")
    try await check(failure(of: Store.Reverse(bytes: []), at: peer) == .rejected("empty"), "rejection")
    try await check(failure(of: Unhandled(), at: peer) == .unsupported("Unhandled"), "unsupported request")

    // More than one window, so that credit must be returned.
    let notes = (0..<30).map { Store.Note(number: -$0) }
    let sender = Task { for note in notes { try await peer.send(note) } }
    for note in notes { try await check(node.messages(of: Store.Note.self).next()?.value == note, "one-way message") }
    try await sender.value

    for note in notes.prefix(5) { try await topic.publish(note) }
    var published: [Store.Note] = []
    for await note in topic.prefix(5) { published.append(note.value) }
    try check(published.sorted { $0.number > $1.number } == Array(notes.prefix(5)), "topic")

    try await peer.send(Store.Done())
    try await check(node.messages(of: Store.Done.self).next() != nil, "explicit message name")
}

do {
    var messages = MessageProtocol("exchange", version: 3)
    messages.handle(Store.Reverse.self) { request, _ in
        guard !request.bytes.isEmpty else { throw RequestRejection("empty") }
        return request.bytes.reversed()
    }
    let settings = P2PSettings(host: "127.0.0.1") { $0.node.discoveryEnabled = false }
    try await P2PNode.run(messages, settings: settings) { node in
        let topic = try await node.subscribe(to: "notes", of: Store.Note.self)
        Terminal.show("\(try await node.enode)")
        for url in CommandLine.arguments.dropFirst() { try await node.connect(url) }
        while try await node.peers.isEmpty { try await Task.sleep(for: .milliseconds(20)) }
        for peer in try await node.peers {
            try await exchange(with: peer, on: node, topic: topic)
            Terminal.show("passed")
        }
    }
} catch { Terminal.exit(error) }
