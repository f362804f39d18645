import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingEngineAPI
import StarlingFiles
import StarlingJSONRPC
import StarlingNodeCommands

package struct TokenCommand: ParsableCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "token", abstract: "Issue a bearer token for a node's JSON-RPC.",
        discussion:
            "Clients send it in the header 'Authorization: Bearer TOKEN'. To revoke all tokens, delete the secret and restart the node."
    )

    @Option("rpc.jwtsecret", value: "file", help: "File of the node's --rpc.jwtsecret.", completion: .file())
    var secretFile: String?

    @Flag(help: "Also allow the control methods that the node enables. By default the token is read-only.")
    var full: Bool = false

    @Option("days", value: "count", help: "Days until the token expires, up to 3650. Fractions are allowed.")
    var days: Double = 30

    func run() throws {
        guard let secretFile else { throw ValidationError("pass the node's --rpc.jwtsecret FILE") }
        guard days > 0, days <= 3_650 else { throw ValidationError("--days must be above 0, and at most 3650") }
        let expiry = UInt32(clamping: Int((Date().timeIntervalSince1970 + days * 86_400).rounded(.up)))
        do {
            let secret = try EngineSecret.read(UserPath.expandingTilde(secretFile), generates: false)
            print(AccessToken(scope: full ? .full : .read, expiry: expiry).signed(with: secret))
        } catch {
            throw CleanExit.failure("token: \(error); a node with --rpc.jwtsecret generates the file")
        }
    }
}
