import Logging
import StarlingBlocks
import StarlingBrowserPeers
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingHTTP
import StarlingJSONRPC
import StarlingNodeCore
import StarlingPrimitives
import StarlingQUIC
import StarlingRuntime
import StarlingStorage

/// The transports of `starling node` besides TCP.
struct NodeTransports {
    private let quic: QUICTransport?
    private let browser: BrowserTransport?
    private let host: String

    var all: [any Transport] { ([quic, browser] as [(any Transport)?]).compactMap(\.self) }

    init(_ flags: TransportFlags, _ setup: NodeSetup, chain: ChainStore, logger: Logger) {
        let (node, eth): (NodeConfiguration, EthConfiguration) = (setup.node.node, setup.chain)
        let quic: QUICTransport? = flags.quicPort.flatMap { port in
            if let reason = QUICTransport.unavailability {
                logger.warning("--quic.port has no effect, and the node uses TCP: \(reason)")
                return nil
            }
            return QUICTransport(port: port, acceptsBrowsers: flags.browserPort != nil, nodeKey: node.key)
        }
        (self.quic, host) = (quic, setup.node.bindHost)
        browser = flags.browserPort.map { port in
            BrowserTransport(port: port) {
                Self.nodeInfo(node, eth, genesis: try? chain.canonicalHash(0), quic).encoded
            }
        }
    }

    /// Logs the bound ports. Call it after the node has started.
    func log(to logger: Logger) {
        if let quic { logger.info("QUIC (experimental) on UDP port \(quic.port)") }
        guard let port = browser?.port else { return }
        let shown: String = IPAddress(host)?.isUnspecified == true ? "localhost" : host
        logger.info("browser peers \(HTTPListener.url(host: shown, port: Int(port)))/")
    }

    /// The content of `/node.json` (docs/specs/transports.md).
    private static func nodeInfo(
        _ node: NodeConfiguration, _ eth: EthConfiguration, genesis: Hash32?, _ quic: QUICTransport?
    ) -> JSON {
        func number(_ value: UInt64) -> JSON { .number("\(value)") }
        let config: ChainConfig = eth.genesis.config
        var consensus: JSON =
            if let qbft = (eth.consensus as? QBFT)?.rules.config {
                ["name": "qbft", "period": number(qbft.period), "epoch": number(qbft.epoch)]
            } else if eth.consensus is Clique, let clique = config.clique {
                ["name": "clique", "period": number(clique.period), "epoch": number(clique.epoch)]
            } else {
                ["name": "other"]
            }
        let transitions = config.transitions.compactMap { try? JSONReader.read(Array($0.json.utf8)) }
        if !transitions.isEmpty, case .object(let members) = consensus {
            consensus = .object(members + [JSON.Member("transitions", .array(transitions))])
        }
        let webTransport: JSON? = quic.map {
            [
                "port": number(UInt64($0.port)),
                "certificateHashes": .array($0.certificateHashes.map { .string($0.hex) }),
            ]
        }
        return [
            "publicKey": .string(node.key.publicKey.hex), "networkId": number(eth.networkID),
            "chainId": number(config.chainID), "genesisHash": genesis.map { .string("0x" + $0.hex) } ?? .null,
            "consensus": consensus, "topics": .array((node.browsers?.topics ?? []).map { .string($0.description) }),
            "webTransport": webTransport ?? .null,
        ]
    }
}
