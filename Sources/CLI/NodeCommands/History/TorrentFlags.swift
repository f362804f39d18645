package import ArgumentParser
import Foundation
import StarlingAdmission
package import StarlingBitTorrent
import StarlingCommandSupport
import StarlingNodeCore
package import StarlingPrimitives

/// The options of BitTorrent and its DHT, for `starling node` and the commands that share content.
package struct TorrentFlags: ParsableArguments {
    @Option(
        "torrent.port", value: "port",
        help:
            "TCP port of BitTorrent and UDP port of its DHT; 0 chooses free ones. Default: \(defaultPort) for seeds and DHT servers, "
            + "otherwise 0. A node opens them only with this or a history option.")
    package var port: UInt16?

    @Option(
        "dht.bootstrap", value: "host:port,…",
        help:
            "Comma-separated DHT nodes through which to join a network, such as a seed. Repeatable. Default: none, so that no "
            + "public host is contacted.")
    var bootstrapLists: [String] = []

    /// All nodes of `--dht.bootstrap`, separated by commas; nil without the option.
    package var bootstrap: String? { bootstrapLists.isEmpty ? nil : bootstrapNodes.joined(separator: ",") }

    private var bootstrapNodes: [String] { bootstrapLists.flatMap(HTTPOptions.list).withoutRepeats }

    static let defaultPort: UInt16 = 6881

    package init() {}

    /// - Parameter isServer: whether others contact this process, which then needs a known port and serves the DHT.
    func settings(isServer: Bool) throws -> TorrentSettings {
        var settings: TorrentSettings = TorrentSettings(port: port ?? (isServer ? Self.defaultPort : 0))
        (settings.bootstrap, settings.namedBootstrap) = try Endpoint.parse(bootstrapNodes, option: "--dht.bootstrap")
        for node in settings.bootstrap where !node.ip.isV4 {
            throw ValidationError("--dht.bootstrap \(node): the DHT needs an IPv4 address")
        }
        settings.dht = isServer ? .server : bootstrapNodes.isEmpty ? .off : .client
        return settings
    }
}

/// The options of a command that runs a `TorrentNode` without a devp2p node.
package struct StandaloneTorrentFlags: ParsableArguments {
    @OptionGroup package var torrent: TorrentFlags

    @Option(help: ArgumentHelp("IP address to listen on. Default: all addresses of this machine.", valueName: "ip"))
    var addr: String?

    @Option(
        help: ArgumentHelp(
            "Comma-separated CIDR ranges to which peers, DHT nodes and UDP trackers are restricted, such as 10.0.0.0/8.",
            valueName: "range,…"))
    var netrestrict: String?

    @Option(
        name: .customLong("max-upload"),
        help: ArgumentHelp("Maximum upload rate, such as 500KB/s or 2MiB/s. Default: no limit.", valueName: "bytes/s"),
        transform: { try UploadLimit(perSecond: $0) })
    var maxUpload: UploadLimit?

    package init() {}

    /// Runs `body` with a started node, and stops the node afterwards. Ctrl-C cancels `body`.
    ///
    /// If `body` throws after Ctrl-C, the command prints `interrupted` and exits with status 130.
    package func withNode(
        isServer: Bool, interrupted: String = "Interrupted.",
        _ body: @escaping @Sendable (TorrentNode) async throws -> Void
    ) async throws {
        var settings: TorrentSettings = try torrent.settings(isServer: isServer)
        settings.bindHost = addr ?? settings.bindHost
        settings.uploadLimits = maxUpload.map { [$0] } ?? []
        if let ranges = try AdmissionFlags.ranges(netrestrict) {
            settings.allowsAddress = { address in ranges.contains { $0.contains(address) } }
        } else if ProcessInfo.processInfo.environment["STARLING_NETRESTRICT"] != nil {
            warn("STARLING_NETRESTRICT has no effect on this command; pass --netrestrict")
        }
        settings.onWarning = { warn($0) }
        try await TorrentNode.run(settings, interrupted: interrupted, body)
    }
}

extension Endpoint {
    /// Parses `HOST:PORT` values into those with an IP address and those with a host name.
    package static func parse(_ texts: [String], option: String) throws -> ([Endpoint], [NamedEndpoint]) {
        var names: [NamedEndpoint] = []
        for text in texts {
            guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[colon...].dropFirst()), port != 0,
                colon != text.startIndex, !text.contains("/")
            else {
                throw ValidationError(
                    "\(option) \(text): expected HOST:PORT, such as 10.0.0.5:\(TorrentFlags.defaultPort)")
            }
            if Endpoint(text) == nil { names.append(NamedEndpoint(host: String(text[..<colon]), port: port)) }
        }
        return (texts.compactMap { Endpoint($0) }, names)
    }
}

extension [String] {
    /// The first occurrence of each element.
    package var withoutRepeats: [String] {
        var seen: Set<String> = []
        return filter { seen.insert($0).inserted }
    }
}
