import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingFiles
import StarlingGenesis
import StarlingPrimitives

/// The data that scripts need to use the cluster.
///
/// It is written to `manifest.json` in the cluster's directory, and to the file that `--json-file` names.
struct Manifest: Encodable {
    struct Node: Encodable {
        let name: String
        let enode: String
        let enr: String
        let rpc: String
        /// Missing while the node isn't running.
        let pid: Int32?
        let datadir: String
        let log: String
        /// The address of the node's validator key; missing if it has none.
        let signer: String?
        /// The URL of the node's metrics; missing without `--metrics`.
        let metrics: String?
        /// The address of the node's BitTorrent client and DHT node; missing if it has none.
        let torrent: String?
        /// The Unix sockets for external plugins, by the capability's `NAME/VERSION/COUNT`.
        let sidecars: [String: String]
    }

    struct Account: Encodable {
        let address: String
        /// Missing for an account of `--mnemonic`.
        let privateKey: String?
    }

    let chainId: UInt64
    let networkId: UInt64
    let genesis: String
    /// The dashboard's URL, including the access key; missing if the cluster has no dashboard.
    let page: String?
    /// The base URL of the disruptoor API (`/v1/state`), including the same access key.
    let disruptoor: String?
    let nodes: [Node]
    let accounts: [Account]

    init(_ layout: ClusterLayout, page: String?, metrics: Bool, enrs: [String], pids: [Int32?]) {
        chainId = layout.network.genesis.config.chainID
        networkId = layout.network.networkID
        genesis = layout.genesisPath
        self.page = page
        disruptoor = page?.replacingOccurrences(of: "#key=", with: "")
        nodes = layout.nodes.indices.filter { !layout.nodes[$0].isRemoved }.map { index in
            let node = layout.nodes[index]
            return Node(
                name: node.name, enode: node.enode, enr: enrs[index], rpc: node.rpcURL, pid: pids[index],
                datadir: node.datadir, log: node.log, signer: node.signerKey?.publicKey.address.checksummed,
                metrics: metrics ? node.rpcURL + "/metrics" : nil, torrent: node.torrentEndpoint,
                sidecars: Dictionary(
                    node.sidecars.map { ($0.capability, $0.socket) }, uniquingKeysWith: { first, _ in first }))
        }
        accounts = (DevAccounts.funded.map { (address: $0.publicKey.address, key: $0) } + layout.mnemonicAccounts).map {
            Account(address: $0.address.checksummed, privateKey: $0.key.map { "0x" + Hex.encode($0.bytes) })
        }
    }

    private var data: Data {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
            return try encoder.encode(self)
        }
    }

    var text: String { (try? data).map { String(decoding: $0, as: UTF8.self) } ?? "" }

    /// Writes the file atomically, so that a waiting script never reads an incomplete one.
    ///
    /// Only the owner may read it, because the dashboard's access key allows stopping nodes.
    func write(to path: String) throws(ClusterError) {
        do {
            try AtomicFile.write(data, to: path, mode: 0o600)
        } catch {
            throw .folder("\(error)")
        }
    }
}
