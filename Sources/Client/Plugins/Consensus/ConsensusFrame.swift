import StarlingBlocks
import StarlingEngines
import StarlingPrimitives
import StarlingRLP
import StarlingStorage

/// A frame from the node to a plugin of the `external` consensus (docs/specs/plugin-frames.md).
indirect enum ConsensusFrame {
    /// The first frame.
    case attached(External)
    case head(ChainHead, isSyncing: Bool)
    case response(ChainResponse)
    /// The last frame, with the reason why the node disconnects.
    case refused(String)

    var message: PluginFrameCodec.Message {
        switch self {
        case .attached(let consensus):
            var payload: [UInt8] = consensus.rules.producers.period.wireBytes + (consensus.producer ?? .zero).bytes
            for account in consensus.rules.producers.accounts { payload += account.bytes }
            return (0x01, payload[...])
        case .head(let head, let isSyncing):
            let fields: [[UInt8]] = [
                head.hash.bytes, head.header.parentHash.bytes, head.number.wireBytes, head.timestamp.wireBytes,
                head.header.beneficiary.bytes, [isSyncing ? 1 : 0],
            ]
            return (0x02, ArraySlice(fields.joined()))
        case .response(.built(let built, _)): return (0x03, ArraySlice(built.block.rlp))
        case .response(let response):
            let (request, hash, error): (UInt8, Hash32, String?) = Self.outcome(response)
            let payload: [UInt8] = [request] + hash.bytes + (error ?? "").utf8
            return (0x04, payload[...])
        case .refused(let reason): return (0x0f, ArraySlice(reason.utf8))
        }
    }

    /// Returns the request's frame type, the block hash that it refers to, and the error.
    private static func outcome(_ response: ChainResponse) -> (request: UInt8, Hash32, error: String?) {
        switch response {
        case .built(let built, _): (ConsensusRequest.build, built.block.hash, nil)
        case .notBuilt(let error, let draft): (ConsensusRequest.build, draft.parent, "\(error)")
        case .judged(let block, let error): (ConsensusRequest.judge, block.hash, error.map { "\($0)" })
        case .committed(let block, let error), .inserted(let block, _, let error):
            (ConsensusRequest.commit, block.hash, error.map { "\($0)" })
        case .headSet(let hash, let error): (ConsensusRequest.setHead, hash, error.map { "\($0)" })
        // No frame requests this.
        case .headChosen(let error): (ConsensusRequest.setHead, .zero, error.map { "\($0)" })
        case .declared(.safe, let hash, let error): (ConsensusRequest.declareSafe, hash, error.map { "\($0)" })
        case .declared(.finalized, let hash, let error): (ConsensusRequest.declareFinal, hash, error.map { "\($0)" })
        }
    }
}

/// The frame types that a plugin of the `external` consensus sends.
enum ConsensusRequest {
    static let build: UInt8 = 0x81
    static let judge: UInt8 = 0x82
    static let commit: UInt8 = 0x83
    static let setHead: UInt8 = 0x84
    static let declareSafe: UInt8 = 0x85
    static let declareFinal: UInt8 = 0x86
    static let report: UInt8 = 0x87

    /// Decodes a request.
    ///
    /// - Throws: `failed` if the frame is invalid, or if the node can't produce blocks.
    static func decode(_ frame: PluginFrameCodec.Message, for consensus: External) throws(PluginError) -> ChainRequest {
        let (type, payload): PluginFrameCodec.Message = frame
        switch type {
        case build:
            guard payload.count == 40, let parent = Hash32(payload.prefix(32)) else { break }
            let timestamp = UInt64(bigEndianBytes: payload.suffix(8))
            guard let draft = consensus.draft(on: parent, timestamp: timestamp) else {
                throw .failed("this node has no validator key (--mine)")
            }
            return .build(draft)
        case judge: return .judge(try block(payload))
        case commit: return .commit(consensus.sealed(try block(payload)))
        case setHead: if let hash = Hash32(payload) { return .setHead(hash) }
        case declareSafe: if let hash = Hash32(payload) { return .declare(.safe, hash) }
        case declareFinal: if let hash = Hash32(payload) { return .declare(.finalized, hash) }
        case report: return .reportFailure(String(decoding: payload.prefix(256), as: UTF8.self))
        default: throw .failed("unknown frame type \(type)")
        }
        throw .failed("a frame of type \(type) has the wrong length")
    }

    private static func block(_ payload: ArraySlice<UInt8>) throws(PluginError) -> Block {
        do throws(RLPError) { return try Block(rlp: payload) } catch {
            throw .failed("a block can't be decoded: \(error)")
        }
    }
}
