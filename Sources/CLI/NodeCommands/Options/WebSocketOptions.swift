import ArgumentParser
import StarlingCommandSupport

/// go-ethereum's options for a separate WebSocket port. The JSON-RPC port serves WebSocket without them.
package struct WebSocketOptions: ParsableArguments {
    @Option(
        "ws.port", value: "port",
        help: "Port of a second JSON-RPC server, for WebSocket clients. Default: 8546 if another --ws.* option is set.")
    var port: UInt16?

    @Option("ws.addr", value: "host", help: "Address of the second server. Default: 127.0.0.1.")
    var address: String?

    @Option("ws.api", value: "name,…", restricts: true, help: "Namespaces of the second server, like --http.api.")
    var api: String?

    @Option("ws.origins", value: "origin,…", help: "Origins that may use the second server, like --http.corsdomain.")
    var origins: String?

    package var chosenPort: UInt16? { port ?? ((address ?? api ?? origins) == nil ? nil : 8546) }

    /// Returns the port of the second server; nil if there is none.
    func ownPort(beside http: HTTPOptions) -> UInt16? {
        http.isEnabled && http.port != 0 && chosenPort == http.port ? nil : chosenPort
    }

    func validate(beside http: HTTPOptions) throws {
        try HTTPOptions.validate(api: api, of: "--ws.api")
        if address?.isEmpty == true { throw ValidationError("--ws.addr is empty; use 0.0.0.0 for all addresses") }
        guard chosenPort != nil, ownPort(beside: http) == nil else { return }
        let pairs: [(name: String, value: String?, other: String, shared: [String])] = [
            ("--ws.addr", address, "--http.addr", [http.address]),
            ("--ws.api", api, "--http.api", http.namespaces ?? []),
            ("--ws.origins", origins, "--http.corsdomain", http.cors.origins),
        ]
        for pair in pairs where pair.value.map({ Set(HTTPOptions.list($0)) != Set(pair.shared) }) == true {
            throw ValidationError("\(pair.name) must equal \(pair.other) on a shared port; choose another --ws.port")
        }
    }
}
