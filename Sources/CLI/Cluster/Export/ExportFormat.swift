/// The files with which one engine runs a network.
protocol ExportFormat {
    /// The contents by their paths in the folder.
    var files: [String: String] { get }
    /// What to type in the folder.
    var commands: [String] { get }
}

/// What a node's command line has to know of the place where it runs.
struct NodePlace {
    /// By which the other nodes reach it.
    var host: String
    var genesis: String
    var key: String
    var signerKey: String
    var datadir = Self.volume
    var port = 30_303
    var rpcPort = 8_545
    /// For `/health` and `/metrics`.
    var metricsPort = 6_060
    /// Where it listens for peers; `::` is all addresses of both families.
    var address = "::"
    /// Where it listens for JSON-RPC and probes.
    var serviceAddress = "0.0.0.0"
    /// The address that it announces; nil if it learns that from its peers.
    var announced: String?
    /// The names by which clients reach its JSON-RPC.
    var rpcNames = ["localhost"]

    /// The volume of the Dockerfile's image.
    static let volume = "/var/lib/starling"
}
