import ArgumentParser
import StarlingP2P

/// A line of the chat, on the wire a list with one string.
struct ChatLine: CapabilityMessage {
    static let reservedIDs: UInt8 = 1
    let id: UInt8 = 0
    let text: String

    init(_ text: String) { self.text = text }

    init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        let bytes = try WireError.decodeList(payload) { (list) throws(RLPError) in try list.readBytes() }
        text = String(decoding: bytes, as: UTF8.self)
    }

    func encode(into writer: inout RLPWriter) { writer.list { $0.write(text.utf8) } }
}

/// What is typed goes to all peers. A node without a chain: no eth in its Hello, nothing on its disk.
@main
struct Chat: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Chat with other nodes: what you type goes to all that are connected.",
        discussion: "The first line that it prints is its own enode URL. Ctrl-C ends it.")

    @Argument(help: "Port to listen on, at 127.0.0.1.")
    var port: UInt16

    @Argument(help: "enode URL of a node to connect to.", transform: { try NodeReference($0) })
    var enode: NodeReference?

    func run() async throws {
        var random = SystemRandomNumberGenerator()
        var node = NodeConfiguration(key: .generate(using: &random), clientID: "chat", udpPort: port, tcpPort: port)
        node.staticPeers = enode.map { [$0] } ?? []
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore())
        let chat = AsyncCapability<ChatLine>(CapabilityName("chat", version: 1))
        try await service.register(chat)
        try await service.start()
        Terminal.show("\(try await service.snapshot.enode)")
        Task {
            for await event in chat {
                if case .received(let line, let peer) = event { Terminal.show("\(peer.id.short): \(line.text)") }
            }
        }
        for await line in Terminal.lines() { await chat.broadcast(ChatLine(line)) }
        await service.stop()
    }
}
