import Chain
import Consensus
import Primitives
import RLP
import Storage

/// A frame from the node to a program that decides on its blocks (docs/specs/plugin-frames.md).
enum ConsensusFrame {
    /// The first frame.
    case attached(External)
    case head(ChainHead, isSyncing: Bool)
    case response(ChainResponse)
    /// Why the connection ends; the last frame.
    case refused(String)

    /// The frame with its length.
    var bytes: [UInt8] {
        var content: [UInt8]
        switch self {
        case .attached(let consensus):
            content = [0x01] + Self.bytes(of: consensus.rules.producers.period) + (consensus.producer ?? .zero).bytes
            for account in consensus.rules.producers.accounts { content += account.bytes }
        case .head(let head, let isSyncing):
            content =
                [0x02] + head.hash.bytes + head.header.parentHash.bytes + Self.bytes(of: head.number)
                + Self.bytes(of: head.timestamp)
            content += head.header.beneficiary.bytes + [isSyncing ? 1 : 0]
        case .response(.built(let built, _)): content = [0x03] + built.block.rlp
        case .response(let response):
            let (request, hash, error) = Self.outcome(response)
            content = [0x04, request] + hash.bytes + (error ?? "").utf8
        case .refused(let why): content = [0x0f] + why.utf8
        }
        return withUnsafeBytes(of: UInt32(clamping: content.count).bigEndian) { Array($0) } + content
    }

    private static func bytes(of number: UInt64) -> [UInt8] { withUnsafeBytes(of: number.bigEndian) { Array($0) } }

    /// The type of the request, the hash that it was about, and the error.
    private static func outcome(_ response: ChainResponse) -> (request: UInt8, Hash32, error: String?) {
        switch response {
        case .built(let built, _): (ConsensusOrder.build, built.block.hash, nil)
        case .notBuilt(let error, let draft): (ConsensusOrder.build, draft.parent, "\(error)")
        case .judged(let block, let error): (ConsensusOrder.judge, block.hash, error.map { "\($0)" })
        case .committed(let block, let error), .inserted(let block, _, let error):
            (ConsensusOrder.commit, block.hash, error.map { "\($0)" })
        case .headSet(let hash, let error): (ConsensusOrder.setHead, hash, error.map { "\($0)" })
        case .declared(.safe, let hash, let error): (ConsensusOrder.declareSafe, hash, error.map { "\($0)" })
        case .declared(.finalized, let hash, let error): (ConsensusOrder.declareFinal, hash, error.map { "\($0)" })
        }
    }
}

/// The frames from the program, by type.
enum ConsensusOrder {
    static let build: UInt8 = 0x81
    static let judge: UInt8 = 0x82
    static let commit: UInt8 = 0x83
    static let setHead: UInt8 = 0x84
    static let declareSafe: UInt8 = 0x85
    static let declareFinal: UInt8 = 0x86
    static let report: UInt8 = 0x87

    /// The request that a frame stands for.
    ///
    /// - Throws: why there is none, as a clause.
    static func request(_ frame: ArraySlice<UInt8>, for consensus: External) throws(PluginError) -> ChainRequest {
        let (kind, content) = (frame.first ?? 0, frame.dropFirst())
        switch kind {
        case build:
            guard content.count == 40, let parent = Hash32(content.prefix(32)) else { break }
            let timestamp = content.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
            guard let draft = consensus.draft(on: parent, timestamp: timestamp) else {
                throw .broken("this node has no validator key (--mine)")
            }
            return .build(draft)
        case judge: return .judge(try block(content))
        case commit: return .commit(consensus.sealed(try block(content)))
        case setHead: if let hash = Hash32(content) { return .setHead(hash) }
        case declareSafe: if let hash = Hash32(content) { return .declare(.safe, hash) }
        case declareFinal: if let hash = Hash32(content) { return .declare(.finalized, hash) }
        case report: return .reportFailure(String(decoding: content.prefix(256), as: UTF8.self))
        default: throw .broken("unknown frame type \(kind)")
        }
        throw .broken("a frame of type \(kind) has the wrong length")
    }

    private static func block(_ content: ArraySlice<UInt8>) throws(PluginError) -> Block {
        do throws(RLPError) { return try Block(rlp: content) } catch {
            throw .broken("a block can't be decoded: \(error)")
        }
    }
}
