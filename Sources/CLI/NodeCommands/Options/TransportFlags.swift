package import ArgumentParser
import StarlingCommandSupport
import StarlingDevP2P
import StarlingNodeCore

/// The options of `starling node` for transports besides TCP (docs/guides/transports.md).
package struct TransportFlags: ParsableArguments {
    @Option(
        "quic.port", value: "port",
        help:
            "Experimental: accept QUIC on this UDP port, and prefer it when dialing nodes that offer it. With --browser.port, "
            + "the port also accepts WebTransport. Not recommended for validators. Default: off.")
    var quicPort: UInt16?

    @Option(
        "browser.port", value: "port",
        help:
            "Accept browser tabs as peers over WebSocket on this TCP port, which also serves a demo page. Default: off."
    )
    package var browserPort: UInt16?

    @Option(
        "browser.maxpeers", value: "count",
        help: "Maximum number of browser tabs, in addition to --maxpeers. Default: 100.")
    var maxBrowsers: Int?

    @Option(
        "browser.topics", value: "topic,…",
        help:
            "Comma-separated topics that the node relays for browser tabs. Each must begin with browser/. Default: browser/chat,browser/signal."
    )
    var browserTopics: String?

    /// The most topics to relay, which leaves the other half of a node's subscriptions to its capabilities.
    private static let maxTopics: Int = Topic.maxCount / 2

    package init() {}

    func validate(_ node: NodeCommand) throws {
        if let quicPort, quicPort != 0, node.usesDiscovery, quicPort == node.peers.discoveryPort ?? node.peers.port {
            throw ValidationError("--quic.port \(quicPort) is the UDP port of discovery; choose another one")
        }
        if let quicPort, (1...1024).contains(quicPort) {
            throw ValidationError("--quic.port \(quicPort): other nodes dial only ports above 1024")
        }
        if node.reach.proxy != nil, quicPort != nil {
            throw ValidationError("--quic.port can't be used with --proxy, which carries only TCP")
        }
        guard let browsers = try browserOptions() else {
            guard
                let option = maxBrowsers != nil ? "--browser.maxpeers" : browserTopics.map({ _ in "--browser.topics" })
            else { return }
            throw ValidationError("\(option) needs --browser.port")
        }
        let most: Int = NodeConfiguration.maxPeersWithBrowsers
        guard browsers.maxPeers >= 1, browsers.maxPeers <= most - node.peers.maxpeers else {
            throw ValidationError("--browser.maxpeers must be at least 1, and at most \(most) together with --maxpeers")
        }
    }

    /// Nil without `--browser.port`.
    func browserOptions() throws -> BrowserOptions? {
        guard browserPort != nil else { return nil }
        var options: BrowserOptions = BrowserOptions()
        options.maxPeers = maxBrowsers ?? options.maxPeers
        guard let names = browserTopics.map(HTTPOptions.list) else { return options }
        options.topics = names.compactMap { Topic(bytes: $0.utf8) }
        guard options.topics.count == names.count, names.count <= Self.maxTopics, options.foreignTopic == nil else {
            throw ValidationError(
                "--browser.topics: use at most \(Self.maxTopics) names of up to \(Topic.maxBytes) bytes that begin with \(BrowserOptions.topicPrefix)"
            )
        }
        return options
    }
}
