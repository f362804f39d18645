import StarlingBlocks
import StarlingConsensusAPI
import StarlingEthCrypto
import StarlingPrimitives
import StarlingStorage

/// A request in the response of a consensus plugin (docs/specs/consensus-plugin.md).
enum ProgramRequest: Sendable {
    case timer(String, after: Duration?)
    case build(Building)
    case fetch(Hash32, from: Address?)
    case cancelFetch(Hash32)
    case faultBound(FaultBound)
    /// It has no effect.
    case finality
    case pool
    case judge(Hash32)
    case send(Sending)
    case commit(Hash32, round: UInt64, seals: [Signature])
    case setHead(Hash32)
    case chooseHead(votes: [Hash32: UInt64])
    case declare(Finality, Hash32)
    case ancestors(Hash32, count: Int)
    case save(record: [UInt8], blocks: [Hash32])
    case mute([String])
    case report(String)

    /// The fields of `build`.
    struct Building: Sendable {
        var parent: Hash32
        var timestamp: UInt64
        var content: ProgramContent
        var allowsEmptyBlock: Bool
        /// Hashes from the last `pool` event, or encoded transactions; nil for the pool's best.
        var transactions: [[UInt8]]?
        var allowsSkipping: Bool
        var maxExecutionTime: Duration?
        var maxBytes: UInt64?
    }

    /// A message to the validators.
    struct Sending: Sendable {
        var kind: String
        var round: UInt64
        var block: Hash32?
        var hasBody: Bool
        var hasSeal: Bool
        /// JSON.
        var data: [UInt8]
        /// Encoded `ProgramStatement`s.
        var quotes: [[UInt8]]
    }

    private static let maxRequests = 256
    private static let maxAncestors: UInt64 = 256
    private static let maxRecordBytes = 1 << 20
    private static let maxSavedBlocks = 4

    /// The name in the protocol.
    var name: String {
        switch self {
        case .timer: "timer"
        case .build: "build"
        case .fetch: "fetch"
        case .cancelFetch: "cancel_fetch"
        case .faultBound: "fault_bound"
        case .finality: "finality"
        case .pool: "pool"
        case .judge: "judge"
        case .send: "send"
        case .commit: "commit"
        case .setHead: "set_head"
        case .chooseHead: "choose_head"
        case .declare(let finality, _): finality == .safe ? "declare_safe" : "declare_final"
        case .ancestors: "ancestors"
        case .save: "save"
        case .mute: "mute"
        case .report: "report"
        }
    }

    /// The blocks that must be loaded in full before the request is performed.
    var blocks: [Hash32] {
        switch self {
        case .judge(let hash), .commit(let hash, _, _): [hash]
        case .send(let sending): sending.block.map { [$0] } ?? []
        case .save(_, let blocks): blocks
        case .timer, .build, .fetch, .cancelFetch, .faultBound, .finality, .pool, .setHead, .chooseHead, .declare,
            .ancestors,
            .mute, .report:
            []
        }
    }

    /// Parses the requests of a response.
    ///
    /// - Throws: if any is malformed, or if the plugin reports a crash.
    static func all(in answer: [UInt8]) throws(ProgramFault) -> [ProgramRequest] {
        guard case .list(let values) = try ProgramJSON.read(answer, depth: ProgramJSON.maxDepth + 2),
            values.count <= maxRequests
        else { throw ProgramFault("a response must be a list of at most \(maxRequests) requests") }
        return try values.map { (value) throws(ProgramFault) in
            var fields = try RequestFields(value)
            let request = try ProgramRequest(&fields)
            try fields.expectEnd()
            return request
        }
    }

    private init(_ fields: inout RequestFields) throws(ProgramFault) {
        switch fields.request {
        case "timer":
            let after = try fields.optional("after", .integer).map { Duration.milliseconds(max(1, $0)) }
            self = .timer(try fields.required("name", .name), after: after)
        case "build":
            self = try .build(
                Building(
                    parent: fields.required("parent", .hash), timestamp: fields.required("timestamp", .integer),
                    content: ProgramContent(
                        json: fields.json("content", limit: ProgramRules.maxContentBytes),
                        vote: fields.optional("vote", .vote)),
                    allowsEmptyBlock: fields.optional("empty", .flag) ?? true,
                    transactions: fields.optional("transactions", .transactions),
                    allowsSkipping: fields.optional("skip", .flag) ?? false,
                    maxExecutionTime: fields.optional("time", .integer).map(Duration.milliseconds),
                    maxBytes: fields.optional("bytes", .integer)))
        case "fetch": self = try .fetch(fields.required("block", .hash), from: fields.optional("from", .account))
        case "cancel_fetch": self = .cancelFetch(try fields.required("block", .hash))
        case "fault_bound": self = .faultBound(try fields.required("divisor", .faultBound))
        case "finality": self = .finality
        case "pool": self = .pool
        case "judge": self = .judge(try fields.required("block", .hash))
        case "send": self = .send(try Self.sending(&fields))
        case "commit":
            self = try .commit(
                fields.required("block", .hash), round: fields.optional("round", .integer) ?? 0,
                seals: fields.list("seals", .seal))
        case "set_head": self = .setHead(try fields.required("block", .hash))
        case "choose_head": self = .chooseHead(votes: try fields.optional("votes", .votes) ?? [:])
        case "declare_safe": self = .declare(.safe, try fields.required("block", .hash))
        case "declare_final": self = .declare(.finalized, try fields.required("block", .hash))
        case "ancestors":
            self = try .ancestors(
                fields.required("block", .hash), count: Int(min(fields.required("count", .integer), Self.maxAncestors)))
        case "save":
            self = try .save(
                record: fields.json("record", limit: Self.maxRecordBytes),
                blocks: fields.list("blocks", .hash, limit: Self.maxSavedBlocks))
        case "mute": self = .mute(try fields.list("events", .name, limit: 16))
        case "report": self = .report(String(try fields.required("text", .text).prefix(256)))
        case "crash": throw ProgramFault("it has failed: \(try fields.required("text", .text).suffix(4096))")
        default: throw ProgramFault("unknown request '\(fields.request)'")
        }
    }

    private static func sending(_ fields: inout RequestFields) throws(ProgramFault) -> Sending {
        let recipient = try fields.optional("to", .account)
        // Addressing the data takes 48 bytes (`ProgramStatement.data(_:to:)`).
        let payload = try fields.json("data", limit: ProgramStatement.maxDataBytes - (recipient == nil ? 0 : 48))
        let sending = try Sending(
            kind: fields.required("kind", .name), round: fields.optional("round", .integer) ?? 0,
            block: fields.optional("block", .hash), hasBody: fields.optional("body", .flag) ?? false,
            hasSeal: fields.optional("seal", .flag) ?? false,
            data: recipient.map { ProgramStatement.data(payload, to: $0) } ?? payload,
            quotes: fields.list("quotes", .bytes))
        guard sending.block != nil || !sending.hasBody && !sending.hasSeal else {
            throw ProgramFault("send: 'body' and 'seal' need a 'block'")
        }
        return sending
    }
}

extension ProgramRequest.Building {
    /// - Parameter listed: the transactions of the last `pool` event.
    func draft(by author: Address, _ rules: ProgramRules, listed: [Hash32: Transaction]) throws(ProgramFault)
        -> BlockDraft
    {
        guard content.vote == nil || rules.epochs != nil else {
            throw ProgramFault("'vote' needs the consensus \(DynamicSealing.title)")
        }
        var draft = rules.draft(on: parent, timestamp: timestamp, author: author, content: content.bytes)
        draft.allowsEmptyBlock = allowsEmptyBlock
        draft.allowsSkipping = allowsSkipping
        draft.maxExecutionTime = maxExecutionTime
        draft.transactions = try transactions?.enumerated().map { (index, bytes) throws(ProgramFault) in
            if let hash = Hash32(bytes) {
                guard let transaction = listed[hash] else {
                    throw ProgramFault("can't include transaction \(index), \(hash): it wasn't in the last pool event")
                }
                return transaction
            }
            do { return try Transaction(encoded: bytes) } catch {
                throw ProgramFault("can't include transaction \(index): \(error)")
            }
        }
        return draft
    }
}
