import ArgumentParser
import NodeCore
import Primitives
import StarlingBitTorrent
import StarlingRuntime

/// The options of BitTorrent and its DHT, for `starling node` and the commands that share content.
struct TorrentFlags: ParsableArguments {
    @Option(
        name: .customLong("torrent.port"),
        help: ArgumentHelp(
            "TCP port of BitTorrent and UDP port of its DHT; 0 chooses free ones. Default: \(defaultPort) for seeds and DHT servers, "
                + "otherwise 0. A node opens them only with this or a history option.", valueName: "port"))
    var port: UInt16?

    @Option(
        name: .customLong("dht.bootstrap"),
        help: ArgumentHelp(
            "Comma-separated DHT nodes through which to join a network, such as a seed. Default: none, so that no public host "
                + "is contacted.", valueName: "host:port,…"))
    var bootstrap: String?

    static let defaultPort: UInt16 = 6881

    /// Resolves the host names.
    ///
    /// - Parameter isServer: whether others contact this process, which then needs a known port and serves the DHT.
    func settings(isServer: Bool) async throws -> TorrentSettings {
        var settings: TorrentSettings = TorrentSettings(port: port ?? (isServer ? Self.defaultPort : 0))
        for text in bootstrap.map(HTTPOptions.list) ?? [] {
            let found: [Endpoint] = try await Endpoint.resolve(text, option: "--dht.bootstrap").filter(\.ip.isV4)
            guard !found.isEmpty else {
                throw ValidationError("--dht.bootstrap \(text): the DHT needs an IPv4 address")
            }
            settings.bootstrap += found
        }
        settings.dht = isServer ? .server : settings.bootstrap.isEmpty ? .off : .client
        return settings
    }
}

/// The options of a command that runs a `TorrentNode` without a devp2p node.
struct StandaloneTorrentFlags: ParsableArguments {
    @OptionGroup var torrent: TorrentFlags

    @Option(help: ArgumentHelp("IP address to listen on. Default: all addresses of this machine.", valueName: "ip"))
    var addr: String?

    @Option(
        name: .customLong("max-upload"),
        help: ArgumentHelp("Maximum upload rate, such as 500KB/s or 2MiB/s. Default: no limit.", valueName: "bytes/s"),
        transform: { try UploadLimit(perSecond: $0) })
    var maxUpload: UploadLimit?

    /// Runs `body` with a started node, and stops the node afterwards. Ctrl-C cancels `body`.
    ///
    /// If `body` throws after Ctrl-C, the command prints `interrupted` and exits with status 130.
    func withNode(
        isServer: Bool, interrupted: String = "Interrupted.",
        _ body: @escaping @Sendable (TorrentNode) async throws -> Void
    ) async throws {
        var settings: TorrentSettings = try await torrent.settings(isServer: isServer)
        settings.bindHost = addr ?? settings.bindHost
        settings.uploadLimits = maxUpload.map { [$0] } ?? []
        settings.onWarning = { warn($0) }
        try await TorrentNode.run(settings, interrupted: interrupted, body)
    }
}

extension Endpoint {
    /// Returns the addresses of `HOST:PORT`, at least one.
    static func resolve(_ text: String, option: String) async throws -> [Endpoint] {
        let literal: Endpoint? = Endpoint(text)
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[colon...].dropFirst()), port != 0 else {
            throw ValidationError("\(option) \(text): expected HOST:PORT, such as 10.0.0.5:\(TorrentFlags.defaultPort)")
        }
        if let literal { return [literal] }
        let addresses: [IPAddress] = await HostResolver.system.addresses(String(text[..<colon]))
        guard !addresses.isEmpty else { throw ValidationError("\(option) \(text): the host name has no address") }
        return addresses.map { Endpoint(ip: $0, port: port) }
    }
}
