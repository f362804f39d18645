package import ArgumentParser
package import Foundation
import StarlingFiles
package import StarlingJSONRPC

/// The options by which a command reaches a running node.
package struct RPCEndpoint: ParsableArguments {
    package static let defaultURL: String = "http://127.0.0.1:8545"

    @Option(
        help: ArgumentHelp(
            "JSON-RPC URL of the node, or the path of its data directory or IPC socket.", valueName: "url"))
    package var rpc: String = RPCEndpoint.defaultURL

    @OptionGroup var token: TokenOption

    /// `rpc` without its secrets, for messages.
    package var name: String { URL.redacting(rpc) }

    /// The message for a node that doesn't respond.
    package var silence: String {
        "no response from \(name); check that the node runs, and that --rpc is its URL, its --ipcpath, or a directory with starling.ipc"
    }

    package init() {}

    package func client() throws -> RPCClient { try RPCClient(url: Self.url(rpc), token: token.read()) }

    /// Returns an HTTP URL, or the file URL of a socket.
    package static func url(_ text: String) throws(ValidationError) -> URL {
        if let url = URL(string: text), ["http", "https"].contains(url.scheme), url.host?.isEmpty == false {
            return url
        }
        let path = UserPath.expandingTilde(text)
        var isDirectory: ObjCBool = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) else {
            throw ValidationError(
                "--rpc \(URL.redacting(text)): use http://<host>:<port>, or the data directory or IPC socket of a running node"
            )
        }
        return URL(fileURLWithPath: isDirectory.boolValue ? path + "/starling.ipc" : path)
    }
}

package struct TokenOption: ParsableArguments {
    @Option(
        help: ArgumentHelp("File with a bearer token, for a node with --rpc.jwtsecret.", valueName: "file"),
        completion: .file())
    var tokenFile: String?

    package init() {}

    package func read() throws -> String? {
        guard let tokenFile else { return nil }
        let token = try InputFile.text(tokenFile, .secret).bare
        guard !token.isEmpty, token.utf8.allSatisfy({ $0 > 32 && $0 < 127 }) else {
            throw SetupError("\(tokenFile) doesn't contain a token; write one with '\(Program.name) token'")
        }
        return token
    }
}
