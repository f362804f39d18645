import ArgumentParser
import StarlingBitTorrent
import StarlingCommandSupport
import StarlingNodeCommands

/// The options that name a torrent's peers, mirrors and trackers.
struct SourceFlags: ParsableArguments {
    @Option(help: ArgumentHelp("Peer to connect to. Repeatable.", valueName: "host:port"))
    var peer: [String] = []

    @Option(help: ArgumentHelp("HTTP or HTTPS mirror (BEP 19). Repeatable.", valueName: "url"))
    var mirror: [String] = []

    @Option(help: ArgumentHelp("HTTP, HTTPS or UDP tracker. Repeatable.", valueName: "url"))
    var tracker: [String] = []

    @Flag(help: "Also contact the mirrors and trackers that the torrent or magnet link lists.")
    var listedSources: Bool = false

    func validate() throws {
        for url in mirror where SourceURL(mirror: url) == nil {
            throw ValidationError("--mirror \(url): only http:// and https:// URLs are supported")
        }
        for url in tracker where SourceURL(tracker: url) == nil {
            throw ValidationError("--tracker \(url): only http://, https:// and udp://HOST:PORT URLs are supported")
        }
    }

    func choose(listed mirrors: [String], _ trackers: [String]) throws -> TorrentSources {
        var sources = TorrentSources(
            mirrors: combine(mirror, mirrors, "mirrors", SourceURL.init(mirror:)),
            trackers: combine(tracker, trackers, "trackers", SourceURL.init(tracker:)))
        (sources.peers, sources.namedPeers) = try Endpoint.parse(peer, option: "--peer")
        return sources
    }

    private func combine(_ given: [String], _ listed: [String], _ kind: String, _ parse: (String) -> SourceURL?)
        -> [String]
    {
        let all = (given + (listedSources ? listed : [])).withoutRepeats
        let unsupported = all.filter { parse($0) == nil }
        if let first = unsupported.first {
            warn(
                "skipping \(unsupported.count) of the listed \(kind), whose URLs aren't supported, such as \(first.prefix(200))"
            )
        }
        let usable = all.filter { parse($0) != nil }
        if usable.count > SourceURL.maxCount {
            warn("using only the first \(SourceURL.maxCount) of \(usable.count) \(kind)")
        }
        return Array(usable.prefix(SourceURL.maxCount))
    }
}
