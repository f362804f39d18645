import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthNode
import StarlingGossip
import StarlingRLP
import StarlingStorage

// Commands to the chain and from external plugins. A replay discards their replies.

extension Block: Field {}
extension Transaction: Field {}
extension Withdrawal: Field {}
extension Finality: Field {}
extension Offence: Field {}
extension Merit: Field {}
extension TopicMessageID: Field, RLPCodable {}

extension PooledTransaction: Field {
    func write(to out: FieldWriter) { out.bytes(encoded) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(try? Self(encoded: fields.bytes()[...]))
    }
}

extension Submission.Check: Field {
    func write(to out: FieldWriter) {
        let account = candidate.account
        out.put(candidate.pooled).put(candidate.sender)
        out.put(account.nonce).put(account.balance).put(account.isDelegated)
        out.put(head).byte(fork.rawValue)
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        let candidate = try PoolCandidate(
            fields.take(PooledTransaction.self), sender: fields.take(),
            account: PoolAccount(nonce: fields.take(), balance: fields.take(), isDelegated: fields.take()))
        return try Self(candidate, head: fields.take(), fork: required(Fork(rawValue: fields.byte())))
    }
}

extension ChainRequest: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .build(let draft):
            if let chosen = draft.transactions {
                out.byte(draft.allowsSkipping ? 8 : 7).put(draft).put(chosen)
            } else {
                out.byte(0).put(draft)
            }
        case .judge(let block): out.byte(1).put(block)
        case .commit(let block): out.byte(2).put(block)
        case .insert(let handed): out.byte(3).put(handed)
        case .setHead(let hash): out.byte(4).put(hash)
        case .chooseHead: out.byte(9)
        case .declare(let finality, let hash): out.byte(5).put(finality).put(hash)
        case .reportFailure(let text): out.byte(6).put(text)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .build(fields.take())
        case 1: try .judge(fields.take())
        case 2: try .commit(fields.take())
        case 3: try .insert(fields.take())
        case 4: try .setHead(fields.take())
        case 5: try .declare(fields.take(), fields.take())
        case 6: try .reportFailure(fields.take())
        case 7: try .build(readDraftWithTransactions(from: &fields, allowsSkipping: false))
        case 8: try .build(readDraftWithTransactions(from: &fields, allowsSkipping: true))
        case 9: .chooseHead
        default: throw MalformedField()
        }
    }

    private static func readDraftWithTransactions(from fields: inout FieldReader, allowsSkipping: Bool)
        throws(MalformedField) -> BlockDraft
    {
        var draft: BlockDraft = try fields.take()
        draft.transactions = try [Transaction].read(from: &fields)
        draft.allowsSkipping = allowsSkipping
        return draft
    }
}

extension HandedBlock: Field {
    func write(to out: FieldWriter) { out.put(block).optionalBytes(accessList) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(fields.take(), accessList: fields.optionalBytes())
    }
}

extension BlockDraft: Field {
    func write(to out: FieldWriter) {
        out.put(parent).put(timestamp).put(author)
        out.put(difficulty).put(beneficiary).put(nonce)
        out.put(mixHash).put(withdrawals).put(parentBeaconBlockRoot)
        out.put(slotNumber).bytes(extraData)
        out.put(maxTransactionBytes).put(allowsEmptyBlock)
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        var draft = try Self(parent: fields.take(), timestamp: fields.take(), author: fields.take())
        (draft.difficulty, draft.beneficiary, draft.nonce) = try (fields.take(), fields.take(), fields.take())
        (draft.mixHash, draft.withdrawals, draft.parentBeaconBlockRoot) = try (
            fields.take(), fields.take(), fields.take()
        )
        (draft.slotNumber, draft.extraData) = try (fields.take(), fields.bytes())
        (draft.maxTransactionBytes, draft.allowsEmptyBlock) = try (fields.take(), fields.take())
        return draft
    }
}

extension ConsensusValue: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .null: out.byte(0)
        case .bool(let value): out.byte(1).put(value)
        case .number(let value): out.byte(2).put(value.bitPattern)
        case .string(let text): out.byte(3).put(text)
        case .list(let values): out.byte(4).put(values)
        case .object(let members): out.byte(5).put(members)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: .null
        case 1: try .bool(fields.take())
        case 2: try .number(Double(bitPattern: fields.number()))
        case 3: try .string(fields.take())
        case 4: try .list(fields.take())
        case 5: try .object(fields.take())
        default: throw MalformedField()
        }
    }
}

extension ConsensusValue.Member: Field {
    func write(to out: FieldWriter) { out.put(name).put(value) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(fields.take(), fields.take())
    }
}

extension RelayCommand: Field where Content == RawMessage {
    func write(to out: FieldWriter) {
        switch self {
        case .attach(let number): out.byte(0).put(number)
        case .detach(let number): out.byte(1).put(number)
        case .send(let message, let id): out.byte(2).put(message).put(id)
        case .broadcast(let message): out.byte(3).put(message)
        case .report(let offence, let id): out.byte(4).put(offence).put(id)
        case .credit(let merit, let id): out.byte(5).put(merit).put(id)
        case .disconnect(let id, let reason): out.byte(6).put(id).put(reason)
        case .subscribe(let topic): out.byte(7).put(topic)
        case .unsubscribe(let topic): out.byte(8).put(topic)
        case .publish(let bytes, let topic): out.byte(9).bytes(bytes).put(topic)
        case .judge(let id, let verdict): out.byte(10).put(id).put(verdict)
        case .sendAndWait(let message, let id, let resume): out.byte(11).put(message).put(id).put(resume != nil)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .attach(fields.take())
        case 1: try .detach(fields.take())
        case 2: try .send(fields.take(), to: fields.take())
        case 3: try .broadcast(fields.take())
        case 4: try .report(fields.take(), by: fields.take())
        case 5: try .credit(fields.take(), to: fields.take())
        case 6: try .disconnect(fields.take(), fields.take())
        case 7: try .subscribe(fields.take())
        case 8: try .unsubscribe(fields.take())
        case 9: try .publish(fields.bytes(), on: fields.take())
        case 10: try .judge(fields.take(), fields.take())
        case 11: try .sendAndWait(fields.take(), to: fields.take(), fields.take() ? ReplyTo { _ in } : nil)
        default: throw MalformedField()
        }
    }
}

extension RawMessage: Field {
    func write(to out: FieldWriter) { out.byte(id).bytes(payload) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(try? Self(id: fields.byte(), payload: fields.bytes()[...]))
    }
}

extension Topic: Field {
    func write(to out: FieldWriter) { out.bytes(bytes) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(Self(bytes: fields.bytes()))
    }
}

extension TopicVerdict: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .accept: out.byte(0)
        case .reject: out.byte(1)
        case .ignore: out.byte(2)
        case .later: out.byte(3)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: .accept
        case 1: .reject
        case 2: .ignore
        case 3: .later
        default: throw MalformedField()
        }
    }
}
