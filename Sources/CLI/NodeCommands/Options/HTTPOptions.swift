package import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingJSONRPC
import StarlingNodeRPC

package struct HTTPOptions: ParsableArguments {
    @Flag("http", hasInverse: true, help: "Serve JSON-RPC over HTTP. IPC is always served.")
    var isEnabled = true

    @Option("http.addr", value: "host", help: "Address to listen on for JSON-RPC.")
    var address = "127.0.0.1"

    @Option("http.port", value: "port", help: "Port for JSON-RPC.")
    var port: UInt16 = 8545

    @Option(
        "http.api", value: "name,…", restricts: true,
        help: "Comma-separated single methods or whole namespaces to enable: "
            + "\(Program.namespaces.joined(separator: ",")). Default: the methods that don't reconfigure "
            + "the node, from all namespaces if --http.addr is a loopback address, otherwise from "
            + "\(RPCMethod.openNamespaces.joined(separator: ",")).")
    var api: String?

    @Flag(
        "rpc.readonly", restricts: true,
        help: "Refuse the methods that control the node, except over IPC. Signed transactions are still accepted.")
    var isReadOnly: Bool = false

    @Option(
        "rpc.jwtsecret", value: "file", restricts: true,
        help:
            "Require a bearer token over HTTP and WebSocket; see '\(Program.name) token'. The file has the secret "
            + "that signs the tokens, and is generated if it doesn't exist.", completion: .file())
    var secretFile: String?

    @OptionGroup(section: nil) var cors: CORSOption

    @Option(
        "http.vhosts", value: "host,…",
        help: "Comma-separated host names to accept in the Host header; * for any. IP addresses are always accepted.")
    var virtualHosts = "localhost"

    @Option("rpc.gascap", value: "gas", help: "Gas cap of eth_call and similar methods; 0 for no limit.")
    var gasCap = RPCOptions().gasCap

    @OptionGroup(section: nil) var requestSize: RequestSizeOption
    @OptionGroup(section: nil) var evmTimeout: EVMTimeoutOption

    @Flag(
        "rpc.allow-unprotected-txs",
        help: "Accept transactions without a chain ID (pre-EIP-155) over JSON-RPC. They can be replayed on any chain.")
    var allowsUnprotectedTransactions: Bool = false

    @Option(
        "ipcpath", value: "path",
        help: "IPC socket for JSON-RPC. A name without a slash is relative to the data directory.")
    package var ipcpath: String = "starling.ipc"

    package init() {}

    func socketPath(in directory: String) -> String { ipcpath.contains("/") ? ipcpath : "\(directory)/\(ipcpath)" }

    /// The namespaces of `--http.api`.
    var namespaces: [String]? { api.map(Self.list) }

    /// The parts of a comma-separated list, without white space around them.
    package static func list(_ text: String) -> [String] {
        text.split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }
    }

    package func validate() throws {
        try Self.validate(api: api, of: "--http.api")
        guard secretFile != "" else { throw ValidationError("--rpc.jwtsecret is empty; name a file") }
    }

    /// As in go-ethereum, `engine` is accepted, but served only on the authenticated port.
    static func validate(api: String?, of option: String) throws {
        if let unknown = api.map(list)?.first(where: {
            $0 != "engine" && !Program.namespaces.contains(String($0.prefix { $0 != "_" }))
        }) {
            throw ValidationError(
                "\(option): '\(unknown)' is unknown; use \(Program.namespaces.joined(separator: ", "))")
        }
    }
}

package struct MetricsOptions: ParsableArguments {
    @Flag("metrics", help: "Serve Prometheus metrics at /metrics on the JSON-RPC port.")
    var metrics = false

    @Option(
        "metrics.addr", value: "host",
        help: "Address of a separate server for /metrics and /health. Default: 127.0.0.1 if --metrics.port is set.")
    var address: String?

    @Option(
        "metrics.port", value: "port",
        help: "Port of the separate metrics server. Default: 6060 if --metrics.addr is set.")
    var port: UInt16?

    /// The address of the separate metrics server; nil if there is none.
    package var ownPort: (host: String, port: UInt16)? {
        address == nil && port == nil ? nil : (address ?? "127.0.0.1", port ?? 6060)
    }

    package init() {}

    package func validate() throws {
        if address?.isEmpty == true { throw ValidationError("--metrics.addr is empty; use 0.0.0.0 for all addresses") }
    }
}
