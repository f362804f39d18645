import ArgumentParser
import StarlingP2P

@main
struct OnionProgram: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "starling-onion", abstract: "Run a mix node that sends transactions anonymously.",
        discussion: "Type a signed transaction in hex to send it. The exit node prints it after the word 'transaction'."
    )

    @Argument(help: "File with this node's private key.", transform: { try PrivateKey(contentsOfFile: $0) })
    var key: PrivateKey

    @Argument(help: "ENRs or enode URLs of all mixes, including this one.", transform: { try NodeReference($0) })
    var directory: [NodeReference]

    func run() async throws {
        let mixes: [NodeContact] = directory.compactMap(\.contact)
        guard mixes.count == directory.count, let own = mixes.first(where: { $0.publicKey == key.publicKey }) else {
            throw ValidationError("the directory must list this node's key, and IP addresses instead of host names")
        }
        var settings: P2PSettings = P2PSettings(host: "\(own.ip)", port: own.tcpPort, key: key) {
            ($0.node.discoveryEnabled, $0.node.reach, $0.node.trustedPeers) = (false, nil, mixes.map(\.publicKey))
        }
        settings.onEvent = { event in
            switch event.event(of: Mix.self) {
            case .relayed(_, _, let delay)?: Terminal.show("forwarded a packet after \(delay.components.seconds) s")
            case .exited(let transaction, _, _)?: Terminal.show("transaction 0x\(Hex.encode(transaction))")
            case .dropped(let reason)?: Terminal.show("dropped: \(reason)")
            case nil: break
            }
        }
        try await P2PNode.run("mixnet", settings: settings, capabilities: [Mix(key: key, directory: mixes)]) { node in
            await Terminal.interact("listening on port \(own.tcpPort)") { line in
                guard let bytes = [UInt8](hex: line), !bytes.isEmpty else {
                    throw ValidationError("type a signed transaction in hex")
                }
                try await node.service.send(bytes, to: Mix.self)
            }
        }
    }
}
