import ArgumentParser
import Foundation
import StarlingP2P

@main
struct OnionProgram: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "starling-onion", abstract: "Run a mix node that sends transactions anonymously.",
        discussion: "Type a signed transaction in hex to send it. The exit node prints it after the word 'transaction'."
    )

    @Argument(
        help: "File with this node's private key.",
        transform: { try PrivateKey(hex: String(contentsOfFile: $0, encoding: .utf8).filter(\.isHexDigit)) })
    var key: PrivateKey

    @Argument(help: "ENRs or enode URLs of all mixes, including this one.", transform: { try NodeReference($0) })
    var directory: [NodeReference]

    func run() async throws {
        let mixes: [NodeContact] = directory.compactMap(\.contact)
        guard mixes.count == directory.count, let own = mixes.first(where: { $0.publicKey == key.publicKey }) else {
            throw ValidationError("the directory must list this node's key, and IP addresses instead of host names")
        }
        var node: NodeConfiguration = NodeConfiguration(key: key, clientID: "onion", udpPort: 0, tcpPort: own.tcpPort)
        (node.discoveryEnabled, node.trustedPeers) = (false, mixes.map(\.publicKey))
        var configuration: NodeServiceConfiguration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "\(own.ip)"
        let service: NodeService = NodeService(configuration: configuration, store: MemoryStore())
        try await service.register(Mix(key: key, directory: mixes))
        let (events, interrupt): (AsyncStream<Mix.Event>, SignalTrap) = (service.events(of: Mix.self), SignalTrap())
        try await service.start()
        Terminal.show("listening on port \(own.tcpPort)")
        Task {
            for await event in events {
                switch event {
                case .relayed(_, _, let delay): Terminal.show("forwarded a packet after \(delay.components.seconds) s")
                case .exited(let transaction, _, _): Terminal.show("transaction 0x\(Hex.encode(transaction))")
                case .dropped(let reason): Terminal.show("dropped: \(reason)")
                }
            }
        }
        Task {
            for await line in Terminal.lines() {
                guard let bytes = [UInt8](hex: line), !bytes.isEmpty else {
                    Terminal.show("type a signed transaction in hex")
                    continue
                }
                try await service.send(bytes, to: Mix.self)
            }
        }
        await interrupt.wait()
        await service.stop()
    }
}
