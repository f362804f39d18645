public import Logging
import NIOCore
import NIOPosix
package import StarlingDevP2P
public import StarlingDiscovery
public import StarlingEthCrypto
public import StarlingNodeRecord
public import StarlingPrimitives
import StarlingSansIO

/// Contacts nodes and reports what they announce, for `starling rlpx`, `starling discv4` and `starling discv5`.
public struct ProbeClient: Sendable {
    /// The key that the probe identifies itself with.
    public let identity: PrivateKey
    /// The client id in the probe's Hello.
    public let clientID: String
    /// The maximum duration of a probe.
    public let timeout: Duration
    private let logger: Logger

    /// - Parameter identity: nil generates a new key.
    public init(
        identity: PrivateKey? = nil, clientID: String = "starling/probe", timeout: Duration = .seconds(10),
        logger: Logger = Logger(label: "starling.probe")
    ) {
        var random = NodeRandom.system()
        self.identity = identity ?? .generate(using: &random)
        self.clientID = clientID
        self.timeout = timeout
        self.logger = logger
    }

    /// Dials a node, exchanges Hello, runs a session over `capabilities`, and disconnects.
    package func rlpx<Session: ProbeSession>(
        _ enode: EnodeURL, capabilities: [CapabilityDescriptor], session: Session
    ) async throws(ProbeError) -> ProbeResult<Session> {
        let contact = try await resolve(enode)
        guard contact.tcpPort != 0 else { throw .invalidPort(0) }
        let setup = ConnectionSetup(
            identity: identity, hello: LocalHello(clientID: clientID, capabilities: capabilities), clock: NodeClock(),
            logger: logger)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        return try await PeerProbe(contact, setup: setup, on: loop, session: session).run(timeout: timeout)
    }

    /// Pings a node over UDP and requests its record (discv4, EIP-868).
    ///
    /// - Throws: if the node doesn't respond to the ping.
    public func discv4(_ enode: EnodeURL) async throws(ProbeError) -> DiscoveryReport { try await ping(enode, by: .v4) }

    /// Pings a node over UDP and requests its record, in any version of discovery.
    ///
    /// - Throws: if the node doesn't respond to the ping.
    public func ping(_ enode: EnodeURL, by version: DiscoveryVersion) async throws(ProbeError) -> DiscoveryReport {
        let contact = try await resolve(enode)
        guard contact.udpPort != 0 else { throw .invalidPort(0) }
        let driver = try await SurveyDriver.open(version, identity, reaching: [contact.ip], logger: logger)
        return try await driver.ping(contact, within: timeout)
    }

    /// Looks up a node by its key, starting from `bootnodes`, and requests its latest record.
    ///
    /// - Throws: if no bootnode responds, or if the node isn't found or doesn't respond.
    public func find(
        _ key: PublicKey, from bootnodes: [EnodeURL], by version: DiscoveryVersion
    ) async throws(ProbeError) -> DiscoveryReport {
        let seeds = try await resolve(all: bootnodes)
        let driver = try await SurveyDriver.open(version, identity, reaching: seeds.map(\.ip), logger: logger)
        let steps = driver.steps(within: timeout) { $0.find(key, from: seeds, now: $1) }
        for await step in steps { if let report = step.report { return report } }
        throw .notFound(key)
    }

    /// Crawls the network, starting from `bootnodes`. The stream ends when no node is left, after `duration`,
    /// or when its reader stops.
    ///
    /// - Throws: if a host name has no address, or no socket can be opened.
    public func crawl(
        from bootnodes: [EnodeURL], by version: DiscoveryVersion, for duration: Duration
    ) async throws(ProbeError) -> AsyncStream<CrawlStep> {
        let seeds = try await resolve(all: bootnodes)
        let driver = try await SurveyDriver.open(
            version, identity, reaching: seeds.map(\.ip), isCrawling: true, logger: logger)
        return driver.steps(within: duration) { survey, now in
            for contact in seeds { survey.visit(contact, now: now) }
        }
    }

    private func resolve(all enodes: [EnodeURL]) async throws(ProbeError) -> [NodeContact] {
        var contacts: [NodeContact] = []
        for enode in enodes { contacts.append(try await resolve(enode)) }
        return contacts
    }

    private func resolve(_ enode: EnodeURL) async throws(ProbeError) -> NodeContact {
        let contact: NodeContact?
        do {
            contact = try await enode.resolved()
        } catch {
            throw .hostNotFound(error)
        }
        guard let contact else { throw .noAddress }
        return contact
    }
}
