import StarlingBlocks
import StarlingConsensusAPI
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// An event for a consensus plugin (docs/specs/consensus-plugin.md).
struct ProgramEvent: Sendable {
    typealias Members = KeyValuePairs<String, ConsensusValue>

    let name: String
    private var members: [ConsensusValue.Member]

    private init(_ name: String, _ members: Members = [:]) {
        self.name = name
        self.members = members.map { ConsensusValue.Member($0, $1) }
    }

    /// Encodes the event as one line of JSON, without the newline.
    func line(at time: Instant) -> [UInt8] {
        let now = ConsensusValue.number(Double(max(0, time.nanoseconds / 1_000_000)))
        return ProgramJSON.text(.object([.init("event", .string(name)), .init("now", now)] + members))
    }

    static func lastLine(_ text: String) -> [UInt8] {
        ProgramJSON.text(["event": .string("error"), "text": .string(text)])
    }

    static func started(
        _ rules: ProgramRules, account: Address?, seed: [UInt8], _ record: ProgramRecord, _ chain: ChainPort
    ) -> Self {

        var event = Self(
            "started",
            [
                "version": .integer(1), "account": account.map { .data($0) } ?? .null,
                "period": .integer(rules.validators.period),
                "epoch": rules.epochs.map { .integer(min($0.length, ProgramJSON.maxInteger)) } ?? .null,
                "sealing": .string(rules.needsQuorum ? "quorum" : "author"), "seed": .bytes(seed),
                "record": .json(record.text), "blocks": .list(record.blocks.map { .block($0.header, $0.hash) }),
            ])
        event.members += validators(rules.signers.current).members + head(chain).members
        return event
    }

    static func head(_ chain: ChainPort) -> Self {
        func block(_ head: ChainHead?) -> ConsensusValue { head.map { .block($0.header, $0.hash) } ?? .null }
        return Self(
            "head",
            [
                "head": block(chain.head), "safe": block(chain.safe), "final": block(chain.finalized),
                "syncing": .bool(chain.isSyncing),
            ])
    }

    static func validators(_ set: EpochValidators) -> Self {
        let list = set.accounts.map { account -> ConsensusValue in
            ["account": .data(account), "weight": .integer(set.weight(of: account))]
        }
        return Self(
            "validators",
            ["validators": .list(list), "quorum": .integer(set.quorumWeight), "faulty": .integer(set.faultyWeight)])
    }

    static func pool(_ candidates: some Sequence<RecoveredTransaction>) -> Self {
        let list = candidates.map { candidate -> ConsensusValue in
            let transaction = candidate.transaction
            return [
                "hash": .data(transaction.hash), "from": .data(candidate.sender),
                "to": transaction.to.map { .data($0) } ?? .null,
                "nonce": .integer(min(transaction.nonce, ProgramJSON.maxInteger)),
                "gas": .integer(min(transaction.gasLimit, ProgramJSON.maxInteger)),
                "size": .integer(UInt64(transaction.size)), "value": .string("\(transaction.value)"),
                "max_fee": .string("\(transaction.maxFeePerGas)"),
                "max_priority_fee": .string("\(transaction.maxPriorityFeePerGas)"),
                "blobs": .integer(UInt64(transaction.blobHashes.count)),
                "input": .bytes(Array(transaction.data.prefix(68))),
            ]
        }
        return Self("pool", ["transactions": .list(list)])
    }

    static func fetched(_ hash: Hash32, isStored: Bool) -> Self {
        isStored
            ? Self("done", ["request": .string("fetch"), "block": .data(hash)])
            : .failed("fetch", hash, "no peer has sent the block, or the fetch was cancelled or displaced")
    }

    static func timer(_ name: String) -> Self { Self("timer", ["name": .string(name)]) }

    static let transactions = Self("transactions")

    static func message(_ message: ProgramMessage) -> Self {
        func members(_ checked: ProgramStatement.Checked) -> [ConsensusValue.Member] {
            let statement = checked.statement
            return [
                .init("author", .data(checked.author)), .init("kind", .string(statement.kind)),
                .init("round", .integer(statement.round)),
                .init("block", statement.header.map { .block($0, $0.hash) } ?? .null),
                .init("seal", statement.seal.map { .bytes($0.bytes) } ?? .null),
                .init("data", .json(statement.payload)),
                .init("to", statement.recipient.map { .data($0) } ?? .null),
                .init("signed", .bytes(checked.quote)),
            ]
        }
        let rest: [ConsensusValue.Member] = [
            .init("body", .bool(message.block != nil)),
            .init("quotes", .list(message.quotes.map { .object(members($0)) })),
        ]
        return Self("message", ["message": .object(members(message.main) + rest)])
    }

    static func built(_ block: Block, _ draft: BlockDraft) -> Self {
        var event = Self("built", ["block": .block(block.header, block.hash)])
        guard draft.allowsSkipping, let chosen = draft.transactions else { return event }
        let included = Set(block.transactions.map(\.hash))
        event.members.append(
            .init("skipped", .list(chosen.map(\.hash).filter { !included.contains($0) }.map { .data($0) })))
        return event
    }

    static func judged(_ block: Block) -> Self { Self("judged", ["block": .block(block.header, block.hash)]) }

    static func ancestors(_ heads: [ChainHead]) -> Self {
        Self("ancestors", ["blocks": .list(heads.map { .block($0.header, $0.hash) })])
    }

    static func failed(_ request: String, _ block: Hash32?, _ error: some CustomStringConvertible) -> Self {
        Self(
            "failed",
            ["request": .string(request), "block": block.map { .data($0) } ?? .null, "error": .string("\(error)")])
    }

    private static func notBuilt(_ error: BuildError, on parent: Hash32) -> Self {
        var event = failed("build", parent, error)
        if case .execution(.inTransaction(let index, _)) = error {
            event.members.append(.init("index", .integer(UInt64(index))))
        }
        return event
    }

    static func response(_ response: ChainResponse) -> Self {
        func outcome(_ request: ProgramRequest, _ hash: Hash32?, _ error: ImportError?) -> Self {
            if let error { return .failed(request.name, hash, error) }
            return Self("done", ["request": .string(request.name), "block": hash.map { .data($0) } ?? .null])
        }
        return switch response {
        case .built(let built, let draft): .built(built.block, draft)
        case .notBuilt(let error, let draft): .notBuilt(error, on: draft.parent)
        case .judged(let block, nil): .judged(block)
        case .judged(let block, let error): outcome(.judge(block.hash), block.hash, error)
        case .committed(let block, let error), .inserted(let block, _, let error):
            outcome(.commit(block.hash, round: 0, seals: []), block.hash, error)
        case .headChosen(let error): outcome(.chooseHead(votes: [:]), nil, error)
        case .headSet(let hash, let error): outcome(.setHead(hash), hash, error)
        case .declared(let finality, let hash, let error): outcome(.declare(finality, hash), hash, error)
        }
    }
}

extension ConsensusValue {
    fileprivate static func integer(_ value: UInt64) -> Self { .number(Double(value)) }

    fileprivate static func bytes(_ bytes: [UInt8]) -> Self { .string("0x" + Hex.encode(bytes)) }

    /// Parses JSON text. Returns null if it is empty or invalid.
    fileprivate static func json(_ text: [UInt8]) -> Self {
        text.isEmpty ? .null : (try? ProgramJSON.read(text)) ?? .null
    }

    fileprivate static func block(_ header: Header, _ hash: Hash32) -> Self {
        let content = ProgramContent(header.bft?.content ?? [])
        return [
            "hash": .data(hash), "parent": .data(header.parentHash), "number": .integer(header.number),
            "timestamp": .integer(header.timestamp), "author": .data(header.beneficiary),
            "content": .json(content.json), "gas_limit": .integer(min(header.gasLimit, ProgramJSON.maxInteger)),
            "vote": content.vote.map { ["account": .data($0.account), "weight": .integer($0.weight)] } ?? .null,
        ]
    }
}
