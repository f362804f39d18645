/// The files with which one deployment engine (Docker Compose, Kubernetes or systemd) runs a network.
protocol ExportFormat {
    /// The file contents, by path relative to the output directory.
    var files: [String: String] { get }
    /// The shell commands that start the network from the output directory.
    var commands: [String] { get }
}

/// The addresses and paths of a deployed node, from which its command line is built.
struct NodePlace {
    /// The host name or IP address at which the other nodes reach this one.
    var host: String
    var genesis: String
    var key: String
    var signerKey: String
    var datadir = Self.volume
    /// A validator's `--miner.height-dir`. Its key is read-only, and the data directory may be lost.
    var heightDirectory: String = Self.heightVolume
    var port = 30_303
    var rpcPort = 8_545
    /// The port for `/health` and `/metrics`.
    var metricsPort = 6_060
    /// The listen address for peers; `::` means all IPv4 and IPv6 addresses.
    var address = "::"
    /// The listen address for JSON-RPC, metrics and health probes.
    var serviceAddress = "0.0.0.0"
    /// The advertised external address (`--nat extip:`); nil if the node learns it from its peers.
    var announced: String?
    /// The host names that JSON-RPC accepts (`--http.vhosts`).
    var rpcNames = ["localhost"]

    /// The data volume that the Dockerfile declares.
    static let volume = "/var/lib/starling"
    /// The directory for the signed height that the Debian package, and so the image, provides.
    static let heightVolume: String = "/var/lib/starling-signing"
}
