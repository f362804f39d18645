import Chain
import Consensus
import DevP2P
import EthCrypto
import EthNode
import Logging
import NodeCore
import NodeRPC
import Primitives
import StarlingBrowserPeers
import StarlingRuntime
import Storage

/// The transports of `starling node` besides TCP.
struct NodeTransports {
    private let browser: BrowserTransport?
    private let host: String

    var all: [any Transport] { [browser].compactMap(\.self) }

    init(_ flags: TransportFlags, _ setup: NodeSetup, chain: ChainStore) {
        host = setup.node.bindHost
        let (node, eth): (NodeConfiguration, EthConfiguration) = (setup.node.node, setup.chain)
        browser = flags.browserPort.map { port in
            BrowserTransport(port: port) { Self.nodeInfo(node, eth, genesis: try? chain.canonicalHash(0)).encoded }
        }
    }

    /// Call this when the node has started.
    func log(to logger: Logger) {
        guard let port = browser?.port else { return }
        let shown: String = IPAddress(host)?.isUnspecified == true ? "localhost" : host
        logger.info("browser peers \(HTTPListener.url(host: shown, port: Int(port)))/")
    }

    /// The content of `/node.json` (docs/specs/transports.md).
    private static func nodeInfo(_ node: NodeConfiguration, _ eth: EthConfiguration, genesis: Hash32?) -> JSON {
        func number(_ value: UInt64) -> JSON { .number("\(value)") }
        let config: ChainConfig = eth.genesis.config
        let consensus: JSON =
            if let qbft = (eth.consensus as? QBFT)?.rules.config {
                ["name": "qbft", "period": number(qbft.period), "epoch": number(qbft.epoch)]
            } else if eth.consensus is Clique, let clique = config.clique {
                ["name": "clique", "period": number(clique.period), "epoch": number(clique.epoch)]
            } else {
                ["name": "other"]
            }
        return [
            "publicKey": .string(node.key.publicKey.hex), "networkId": number(eth.networkID),
            "chainId": number(config.chainID), "genesisHash": genesis.map { .string("0x" + $0.hex) } ?? nil,
            "consensus": consensus, "topics": .array((node.browsers?.topics ?? []).map { .string($0.description) }),
            "webTransport": nil,
        ]
    }
}
