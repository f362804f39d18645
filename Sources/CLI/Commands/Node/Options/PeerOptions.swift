import ArgumentParser
import Discovery
import NodeCore

struct PeerOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "TCP port for peers, and UDP port for discovery unless --discovery.port is set.", valueName: "port"))
    var port: UInt16 = 30303

    @Option(
        name: .customLong("discovery.port"),
        help: ArgumentHelp("UDP port for discovery. Default: the same as --port.", valueName: "port"))
    var discoveryPort: UInt16?

    @Option(
        help: ArgumentHelp(
            "IP address to listen on for peers. Default: all addresses of this machine, IPv4 and IPv6 (::), or 127.0.0.1 if "
                + "a validator's private key is public, as on the devnet.", valueName: "ip"))
    var addr: String?

    @Option(
        help: ArgumentHelp(
            "Comma-separated enode URLs or ENRs that bootstrap discovery. Default: the network's bootnodes.",
            valueName: "enode,…"))
    var bootnodes: String?

    @Option(
        help: ArgumentHelp(
            "Comma-separated enode URLs or ENRs of nodes to stay connected to. They need a free slot, but are exempt "
                + "from subnet limits and connection throttling.", valueName: "enode,…"))
    var staticnodes: String?

    @Option(
        help: ArgumentHelp(
            "Comma-separated enode URLs or ENRs of nodes that can always connect: above --maxpeers, from any address, "
                + "and regardless of subnet limits and connection throttling.", valueName: "enode,…"))
    var trustednodes: String?

    @Option(
        help: ArgumentHelp(
            "File with the node's private key. Default: nodekey in --datadir, which is generated if it doesn't exist.",
            valueName: "file"), completion: .file())
    var nodekey: String?

    @Option(help: ArgumentHelp("The node's private key as 64 hexadecimal digits, for tests.", valueName: "hex"))
    var nodekeyhex: String?

    @Option(help: ArgumentHelp("Maximum number of peers.", valueName: "count"))
    var maxpeers = Self.defaultMaxPeers

    @Option(
        name: .customLong("max-upload"),
        help: ArgumentHelp(
            "Maximum upload rate, such as 500KB/s or 2MiB/s. New blocks and transactions take precedence over "
                + "responses to syncing peers. Default: no limit.", valueName: "bytes/s"))
    var maxUpload: String?

    @Option(
        name: .customLong("max-upload-per-day"),
        help: ArgumentHelp(
            "Maximum upload per day, such as 20GB, spread over the day. The count starts again when the node is "
                + "restarted. Can be combined with --max-upload. Default: no limit.", valueName: "bytes"))
    var maxUploadPerDay: String?

    @Option(
        help: ArgumentHelp(
            "File that changes how peers are scored. 'starling peers table' prints the default as a template.",
            valueName: "file"), completion: .file())
    var reputationTable: String?

    @Option(
        name: .customLong("min-node-id-work"),
        help: ArgumentHelp(
            "Minimum proof of work for a peer's node ID, in leading zero bits of its hash. For private networks.",
            valueName: "bits"))
    var minNodeIDWork = 0

    @Option(
        name: .customLong("timeout-scale"),
        help: ArgumentHelp(
            "Factor for the timeouts of discovery, handshakes and requests, for links with a round trip above 3 s. Use 1.5 "
                + "times the round trip in seconds, at both ends.", valueName: "factor"))
    var timeoutScale: Int = 1

    @Option(
        name: .customLong("eth-version"),
        help: ArgumentHelp(
            "Highest eth protocol version to offer, such as 69. Default: the latest.", valueName: "number"))
    var ethVersion: UInt64?

    @Flag(help: "Disable node discovery.")
    var nodiscover = false

    @Option(
        help: ArgumentHelp(
            "Discovery protocol versions, which share one UDP port: v4, v5 or both.", valueName: "version"))
    var discovery = DiscoveryMode.both

    @Option(
        name: .customLong("capability"),
        help: ArgumentHelp(
            "Subprotocol that a sidecar process serves over the Unix socket at <path>; <count> is its number "
                + "of message IDs. Can be repeated.", valueName: "name/version/count@path"))
    var capability: [String] = []

    @Option(help: ArgumentHelp("Custom node name, which becomes part of the client ID.", valueName: "name"))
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
