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

        @Argument(help: "File with this member's private key.", transform: { try PrivateKey(contentsOfFile: $0) })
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
            var settings: P2PSettings = P2PSettings(host: "\(own.ip)", port: own.tcpPort, key: key) { [members] in
                ($0.node.discoveryEnabled, $0.node.staticPeers) = (false, members)
            }
            settings.onEvent = { if let line = $0.event(of: Forum.self) { Terminal.show(line) } }
            let forum: Forum = Forum(key: key, members: members.map(\.publicKey))
            try await P2PNode.run("members", settings: settings, capabilities: [forum]) { node in
                await Terminal.interact("listening on port \(own.tcpPort)") { line in
                    try await node.service.send(line, to: Forum.self)
                }
            }
        }
    }

    struct VerifyRLN: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "verify-rln", abstract: "Verify a Rate-Limiting Nullifier proof.")

        @Argument(help: "JSON file with the verifying key, the proof and its public inputs.")
        var file: String

        func run() throws {
            guard let proof = try? JSONDecoder().decode(RLNProof.self, from: Data(contentsOf: URL(filePath: file)))
            else {
                throw ValidationError("\(file) must be a JSON file with verifying_key, proof and public_inputs")
            }
            Terminal.show(proof.isValid ? "the proof is valid" : "the proof is invalid")
            if !proof.isValid { throw ExitCode.failure }
        }
    }
}
