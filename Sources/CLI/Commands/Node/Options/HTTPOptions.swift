import ArgumentParser
import Foundation
import NodeRPC

struct HTTPOptions: ParsableArguments {
    @Flag(name: .customLong("http"), inversion: .prefixedNo, help: "Serve JSON-RPC over HTTP.")
    var isEnabled = true

    @Option(
        name: .customLong("http.addr"), help: ArgumentHelp("Address to listen on for JSON-RPC.", valueName: "host"))
    var address = "127.0.0.1"

    @Option(name: .customLong("http.port"), help: ArgumentHelp("Port for JSON-RPC.", valueName: "port"))
    var port: UInt16 = 8545

    @Option(
        name: .customLong("http.api"),
        help: ArgumentHelp(
            "Comma-separated namespaces to enable, with all of their methods: "
                + "\(StarlingProgram.namespaces.joined(separator: ",")). Default: the methods that don't reconfigure "
                + "the node, from all namespaces if --http.addr is a loopback address, otherwise from "
                + "\(RPCMethod.openNamespaces.joined(separator: ",")).",
            valueName: "name,…"))
    var api: String?

    @Option(
        name: .customLong("http.corsdomain"),
        help: ArgumentHelp(
            "Comma-separated origins from which browsers may send requests; * for any. Default: none.",
            valueName: "origin,…"))
    var corsDomain = ""

    @Option(
        name: .customLong("http.vhosts"),
        help: ArgumentHelp(
            "Comma-separated host names to accept in the Host header; * for any. IP addresses are always accepted.",
            valueName: "host,…"))
    var virtualHosts = "localhost"

    @Option(
        name: .customLong("rpc.gascap"),
        help: ArgumentHelp("Gas cap of eth_call and similar methods; 0 for no limit.", valueName: "gas"))
    var gasCap = RPCOptions().gasCap

    @OptionGroup var evmTimeout: EVMTimeoutOption

    @Flag(
        name: .customLong("rpc.allow-unprotected-txs"),
        help: "Accept transactions without a chain ID (pre-EIP-155) over JSON-RPC. They can be replayed on any chain.")
    var allowsUnprotectedTransactions: Bool = false

    @Option(
        help: ArgumentHelp(
            "IPC socket for JSON-RPC. A name without a slash is relative to the data directory.", valueName: "path"))
    var ipcpath: String = "starling.ipc"

    func socketPath(in directory: String) -> String { ipcpath.contains("/") ? ipcpath : "\(directory)/\(ipcpath)" }

    /// The namespaces of `--http.api`.
    var namespaces: [String]? { api.map(Self.list) }

    /// The parts of a comma-separated list, without white space around them.
    static func list(_ text: String) -> [String] {
        text.split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }
    }

    func validate() throws {
        if let unknown = namespaces?.first(where: { !StarlingProgram.namespaces.contains($0) }) {
            throw ValidationError(
                "--http.api: '\(unknown)' is unknown; use \(StarlingProgram.namespaces.joined(separator: ", "))")
        }
    }
}

struct MetricsOptions: ParsableArguments {
    @Flag(help: "Serve Prometheus metrics at /metrics on the JSON-RPC port.")
    var metrics = false

    @Option(
        name: .customLong("metrics.addr"),
        help: ArgumentHelp(
            "Address of a separate server for /metrics and /health. Default: 127.0.0.1 if --metrics.port is set.",
            valueName: "host"))
    var address: String?

    @Option(
        name: .customLong("metrics.port"),
        help: ArgumentHelp(
            "Port of the separate metrics server. Default: 6060 if --metrics.addr is set.", valueName: "port"))
    var port: UInt16?

    /// Where metrics are served by themselves; nil if nowhere.
    var ownPort: (host: String, port: UInt16)? {
        address == nil && port == nil ? nil : (address ?? "127.0.0.1", port ?? 6060)
    }

    func validate() throws {
        if address?.isEmpty == true { throw ValidationError("--metrics.addr is empty; use 0.0.0.0 for all addresses") }
    }
}
