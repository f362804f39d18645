/// One thing to fuzz: a function that takes any bytes, and throws where a property doesn't hold. Traps are findings
/// too.
public struct FuzzTarget: Sendable {
    public let name: String
    public let summary: String
    /// The longest input worth trying, in bytes.
    public let maxBytes: Int
    /// Inputs to begin with, each of which reaches deep. Made anew at each call, always the same.
    public let seeds: @Sendable () -> [[UInt8]]
    public let run: @Sendable ([UInt8]) throws(BrokenProperty) -> Void

    init(
        _ name: String, _ summary: String, maxBytes: Int, seeds: @escaping @Sendable () -> [[UInt8]],
        run: @escaping @Sendable ([UInt8]) throws(BrokenProperty) -> Void
    ) {
        self.name = name
        self.summary = summary
        self.maxBytes = maxBytes
        self.seeds = seeds
        self.run = run
    }

    public static func named(_ name: String) -> FuzzTarget? { all.first { $0.name == name } }

    public static let all: [FuzzTarget] = [
        FuzzTarget("rlp", "RLP: reader, writer, validator", maxBytes: 4096, seeds: Seeds.rlp, run: fuzzRLP),
        FuzzTarget("ecies", "ECIES messages", maxBytes: 1024, seeds: Seeds.ecies, run: fuzzECIES),
        FuzzTarget(
            "handshake", "auth and ack, at both ends", maxBytes: 2500, seeds: Seeds.handshake, run: fuzzHandshake),
        FuzzTarget("frames", "RLPx frames, raw and authentic", maxBytes: 8192, seeds: Seeds.frames, run: fuzzFrames),
        FuzzTarget(
            "quic", "the key proof and frames of a QUIC stream", maxBytes: 2048, seeds: Seeds.keyProof,
            run: fuzzKeyProof),
        FuzzTarget("hello", "the first message of a session", maxBytes: 2500, seeds: Seeds.hello, run: fuzzHello),
        FuzzTarget(
            "connection", "a session after Hello: codes, snappy, time", maxBytes: 8192, seeds: Seeds.connection,
            run: fuzzConnection),
        FuzzTarget("eth", "messages of eth/68 and eth/69", maxBytes: 16_384, seeds: Seeds.eth, run: fuzzEth),
        FuzzTarget(
            "topics2", "messages and sessions of topics/2", maxBytes: 2048, seeds: Seeds.topics2, run: fuzzTopics2),
        FuzzTarget("blocks", "messages of blocks/1", maxBytes: 16_384, seeds: Seeds.blocks, run: fuzzBlocks),
        FuzzTarget("bft", "messages of st.bft/1 and st.tips/1", maxBytes: 4096, seeds: Seeds.bft, run: fuzzBFT),
        FuzzTarget("txids", "messages of st.txids/1", maxBytes: 4096, seeds: Seeds.txids, run: fuzzTxIDs),
        FuzzTarget(
            "pieces", "messages and transfers of st.piece/1", maxBytes: 4096, seeds: Seeds.pieces, run: fuzzPieces),
        FuzzTarget(
            "transaction", "transactions of all types", maxBytes: 4096, seeds: Seeds.transaction, run: fuzzTransaction),
        FuzzTarget("block", "headers, blocks, receipts", maxBytes: 8192, seeds: Seeds.block, run: fuzzBlock),
        FuzzTarget("record", "ENR and enode URLs", maxBytes: 512, seeds: Seeds.record, run: fuzzRecord),
        FuzzTarget(
            "credential", "invitations, vouchers and revocations", maxBytes: 1200, seeds: Seeds.credential,
            run: fuzzCredential),
        FuzzTarget("packet", "discv4 datagrams, raw and signed", maxBytes: 1400, seeds: Seeds.packet, run: fuzzPacket),
        FuzzTarget(
            "packet5", "discv5 packets and messages", maxBytes: 1400, seeds: Seeds.packetV5, run: fuzzPacketV5),
        FuzzTarget("kademlia", "the table of nodes", maxBytes: 4096, seeds: Seeds.kademlia, run: fuzzKademlia),
        FuzzTarget("discovery", "the machine of discovery", maxBytes: 2048, seeds: Seeds.discovery, run: fuzzDiscovery),
        FuzzTarget("proof", "proofs of keys and of ranges", maxBytes: 2048, seeds: Seeds.proof, run: fuzzProof),
        FuzzTarget(
            "sidecar", "programs outside the node", maxBytes: 4096, seeds: Seeds.sidecar, run: fuzzSidecar),
        FuzzTarget("evm", "contracts of any code", maxBytes: 4096, seeds: Seeds.machine, run: fuzzMachine),
        FuzzTarget(
            "precompile", "every precompile with arbitrary input", maxBytes: 2048, seeds: Seeds.precompile,
            run: fuzzPrecompile),
        FuzzTarget(
            "curves", "group laws, pairings and KZG openings", maxBytes: 160, seeds: Seeds.curves, run: fuzzCurves),
        FuzzTarget("json", "JSON and JSON5 text", maxBytes: 4096, seeds: Seeds.json, run: fuzzJSON),
        FuzzTarget(
            "ipc", "JSON values on the IPC socket", maxBytes: 4096, seeds: Seeds.jsonSequence, run: fuzzJSONSequence),
        FuzzTarget("http", "pipelined HTTP requests", maxBytes: 4096, seeds: Seeds.http, run: fuzzHTTP),
        FuzzTarget(
            "websocket", "WebSocket frames and messages", maxBytes: 4096, seeds: Seeds.webSocket, run: fuzzWebSocket),
        FuzzTarget(
            "webtransport", "the HTTP/3 streams of a browser", maxBytes: 9000, seeds: Seeds.webTransport,
            run: fuzzWebTransport),
        FuzzTarget("values", "typed values and their shapes", maxBytes: 1024, seeds: Seeds.values, run: fuzzValues),
        FuzzTarget(
            "messaging", "requests, messages and byte streams", maxBytes: 2048, seeds: Seeds.messaging,
            run: fuzzMessaging),
        FuzzTarget("bencode", "bencoded values", maxBytes: 4096, seeds: Seeds.bencode, run: fuzzBencode),
        FuzzTarget(
            "metainfo", "torrent files and magnet links", maxBytes: 4096, seeds: Seeds.metainfo, run: fuzzMetainfo),
        FuzzTarget(
            "bittorrent", "a BitTorrent client and its peers", maxBytes: 4096, seeds: Seeds.peerWire, run: fuzzPeerWire),
        FuzzTarget("dht", "a DHT node and its datagrams", maxBytes: 4096, seeds: Seeds.dht, run: fuzzDHT),
        FuzzTarget("ere", "ere and era1 archives", maxBytes: 8192, seeds: Seeds.ere, run: fuzzEre),
        FuzzTarget("shard", "Reed-Solomon shard files", maxBytes: 2048, seeds: Seeds.shard, run: fuzzShard),
        FuzzTarget(
            "manifest", "history manifests and mirror indexes", maxBytes: 4096, seeds: Seeds.manifest, run: fuzzManifest
        ),
        FuzzTarget("snapshot", "state snapshots", maxBytes: 8192, seeds: { Seeds.snapshots }, run: fuzzSnapshot),
        FuzzTarget("node", "a whole node and all its inputs", maxBytes: 2048, seeds: Seeds.node, run: fuzzNode),
    ]
}
