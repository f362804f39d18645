import ArgumentParser
import StarlingCommandSupport
import StarlingDiscovery
import StarlingNodeCore

struct PeerOptions: ParsableArguments {
    @Option(
        "port", value: "port", help: "TCP port for peers, and UDP port for discovery unless --discovery.port is set.")
    var port: UInt16 = 30303

    @Option("discovery.port", value: "port", help: "UDP port for discovery. Default: the same as --port.")
    var discoveryPort: UInt16?

    @Option(
        "addr", value: "ip",
        help:
            "IP address to listen on for peers. Default: all addresses of this machine, IPv4 and IPv6 (::), or 127.0.0.1 if "
            + "a validator's private key is public, as on the devnet.")
    var addr: String?

    @Option(
        "bootnodes", value: "enode,…",
        help: "Comma-separated enode URLs or ENRs that bootstrap discovery. Default: the network's bootnodes.")
    var bootnodes: String?

    @Option(
        "staticnodes", value: "enode,…",
        help: "Comma-separated enode URLs or ENRs of nodes to stay connected to. They need a free slot, but are exempt "
            + "from subnet limits and connection throttling.")
    var staticnodes: String?

    @Option(
        "trustednodes", value: "enode,…",
        help:
            "Comma-separated enode URLs or ENRs of nodes that can always connect: above --maxpeers, from any address, "
            + "and regardless of subnet limits and connection throttling.")
    var trustednodes: String?

    @Option(
        "nodekey", value: "file",
        help:
            "File with the node's private key. Default: nodekey in --datadir, which is generated if it doesn't exist.",
        completion: .file())
    var nodekey: String?

    @Option("nodekeyhex", value: "hex", help: "The node's private key as 64 hexadecimal digits, for tests.")
    var nodekeyhex: String?

    @Option("maxpeers", value: "count", help: "Maximum number of peers.")
    var maxpeers = Self.defaultMaxPeers

    @Option(
        "max-upload", value: "bytes/s",
        help: "Maximum upload rate, such as 500KB/s or 2MiB/s. New blocks and transactions take precedence over "
            + "responses to syncing peers. Default: no limit.")
    var maxUpload: String?

    @Option(
        "max-upload-per-day", value: "bytes",
        help: "Maximum upload per day, such as 20GB, spread over the day. The count starts again when the node is "
            + "restarted. Can be combined with --max-upload. Default: no limit.")
    var maxUploadPerDay: String?

    @Option(
        "reputation-table", value: "file",
        help:
            "File that changes how peers are scored. '\(Program.name) peers table' prints the default as a template.",
        completion: .file())
    var reputationTable: String?

    @Option(
        "min-node-id-work", value: "bits", restricts: true,
        help: "Minimum proof of work for a peer's node ID, in leading zero bits of its hash. For private networks.")
    var minNodeIDWork = 0

    @Option(
        "timeout-scale", value: "factor",
        help:
            "Factor for the timeouts of discovery, handshakes and requests, for links with a round trip above 3 s. Use 1.5 "
            + "times the round trip in seconds, at both ends.")
    var timeoutScale: Int = 1

    @Option(
        "eth-version", value: "number", help: "Highest eth protocol version to offer, such as 69. Default: the latest.")
    var ethVersion: UInt64?

    @Flag("nodiscover", help: "Disable node discovery.")
    var nodiscover = false

    @Option(
        "discovery", value: "version", help: "Discovery protocol versions, which share one UDP port: v4, v5 or both.")
    var discovery = DiscoveryMode.both

    @Option(
        "capability", value: "name/version/count@path",
        help: "Subprotocol that a sidecar process serves over the Unix socket at <path>; <count> is its number "
            + "of message IDs. Can be repeated.")
    var capability: [String] = []

    @Option("identity", value: "name", help: "Custom node name, which becomes part of the client ID.")
    var identity: String?

    static let defaultMaxPeers: Int = 50

    /// The limits of `--max-upload` and `--max-upload-per-day`.
    func uploadLimits() throws -> [UploadLimit] {
        var limits: [UploadLimit] = []
        do throws(ByteAmountError) {
            if let text = maxUpload { limits.append(try UploadLimit(perSecond: text)) }
            if let text = maxUploadPerDay { limits.append(try UploadLimit(perDay: text)) }
        } catch {
            throw ValidationError(
                "\(limits.isEmpty && maxUpload != nil ? "--max-upload" : "--max-upload-per-day") \(error)")
        }
        return limits
    }

    func validate() throws {
        _ = try uploadLimits()
        guard maxpeers >= 0 else { throw ValidationError("--maxpeers must not be negative") }
        guard NodeConfiguration.timeoutScales.contains(timeoutScale) else {
            throw ValidationError("--timeout-scale must be 1 to \(NodeConfiguration.timeoutScales.upperBound)")
        }
        guard NodeIDWork.range.contains(minNodeIDWork) else {
            throw ValidationError("--min-node-id-work must be 0 to \(NodeIDWork.range.upperBound)")
        }
        guard nodekey == nil || nodekeyhex == nil else {
            throw ValidationError("--nodekey and --nodekeyhex are mutually exclusive")
        }
    }
}

enum DiscoveryMode: String, CaseIterable, ExpressibleByArgument {
    case v4, v5, both

    var versions: DiscoveryVersions {
        switch self {
        case .v4: .v4
        case .v5: .v5
        case .both: .both
        }
    }
}
