import ArgumentParser
import Foundation
import StarlingP2P

@main
struct MembershipProgram: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "starling-membership", abstract: "Anonymous, rate-limited group membership.",
        subcommands: [Join.self, VerifyRLN.self])

    struct Join: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Join a forum in which each member may post one anonymous line per minute.")

        @Argument(
            help: "File with this member's private key.",
            transform: { try PrivateKey(hex: String(contentsOfFile: $0, encoding: .utf8).filter(\.isHexDigit)) })
        var key: PrivateKey

        @Argument(help: "ENRs or enode URLs of all members, including this one.", transform: { try NodeReference($0) })
        var members: [NodeReference]

        func run() async throws {
            guard members.count <= Forum.maxMembers,
                let own = members.first(where: { $0.publicKey == key.publicKey })?.contact
            else {
                throw ValidationError(
                    "list at most \(Forum.maxMembers) members, including this one with its IP address")
            }
            var node: NodeConfiguration = NodeConfiguration(
                key: key, clientID: "forum", udpPort: 0, tcpPort: own.tcpPort)
            (node.discoveryEnabled, node.staticPeers) = (false, members.filter { $0.publicKey != key.publicKey })
            var configuration: NodeServiceConfiguration = NodeServiceConfiguration(node: node)
            configuration.bindHost = "\(own.ip)"
            let service: NodeService = NodeService(configuration: configuration, store: MemoryStore())
            try await service.register(Forum(key: key, members: members.map(\.publicKey)))
            let (lines, interrupt): (AsyncStream<String>, SignalTrap) = (service.events(of: Forum.self), SignalTrap())
            try await service.start()
            Terminal.show("listening on port \(own.tcpPort)")
            Task { for await line in lines { Terminal.show(line) } }
            Task { for await line in Terminal.lines() { try await service.send(line, to: Forum.self) } }
            await interrupt.wait()
            await service.stop()
        }
    }

    struct VerifyRLN: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "verify-rln", abstract: "Verify a Rate-Limiting Nullifier proof.")

        @Argument(help: "JSON file with the verifying key, the proof and its public inputs.")
        var file: String

        func run() throws {
            let proof: RLNProof = try JSONDecoder().decode(RLNProof.self, from: Data(contentsOf: URL(filePath: file)))
            Terminal.show(proof.isValid ? "the proof is valid" : "the proof is invalid")
            if !proof.isValid { throw ExitCode.failure }
        }
    }
}
