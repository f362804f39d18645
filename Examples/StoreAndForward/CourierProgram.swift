import ArgumentParser
import StarlingP2P

@main
struct CourierProgram: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "starling-courier", abstract: "Carry transactions between nodes that are rarely connected.",
        discussion:
            "Type a signed transaction in hex to send it. The node prints its enode URL, and each stored bundle.")

    @Argument(help: "Directory for the node key and the bundles.")
    var datadir: String

    @Argument(help: "Port to listen on. It is also the node number in this node's bundles.")
    var port: UInt16

    @Argument(
        help: "enode URLs of nodes to connect to whenever they are reachable.", transform: { try NodeReference($0) })
    var peers: [NodeReference] = []

    func run() async throws {
        var settings: P2PSettings = P2PSettings(port: port, dataDirectory: datadir) { [peers] in
            ($0.node.staticPeers, $0.node.discoveryEnabled) = (peers, false)
        }
        settings.onEvent = { event in
            switch event.event(of: Courier.self) {
            case .stored(let bundle)?:
                Terminal.show("bundle \(Hex.encode(bundle.encoded))")
                Terminal.show("transaction 0x\(Hex.encode(bundle.payload))")
            case .warning(let text)?: Terminal.show("warning: \(text)")
            case nil: break
            }
        }
        try await P2PNode.run("carrier", settings: settings, capabilities: [Courier(number: UInt64(port))]) { node in
            await Terminal.interact("\(try await node.enode)") { line in
                guard let bytes = [UInt8](hex: line), !bytes.isEmpty else {
                    throw ValidationError("type a signed transaction in hex")
                }
                try await node.service.send(bytes, to: Courier.self)
            }
        }
    }
}
