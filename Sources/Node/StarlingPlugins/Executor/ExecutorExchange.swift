import Chain
import Execution
import Primitives
import RLP

/// The exchange of frames about one transaction or call: the request, the program's questions about the state, and the result.
struct ExecutorExchange {
    /// The type of the request.
    let kind: UInt8
    /// The content of the request.
    let request: [UInt8]
    let context: BlockContext
    /// Why there is no result, if that isn't the program's fault.
    private(set) var failure: ExecutionError?
    /// Whether the program has said anything about the request.
    private(set) var hasBegun = false
    /// Whether the program has given its last frame. Then the connection can be used for another transaction.
    private(set) var isComplete = false

    /// Each question keeps a value in memory. A contract pays 2,100 gas for a new slot (EIP-2929), and a program asks once.
    private static let maxQuestions = 1 << 18

    init(_ kind: UInt8, _ request: [UInt8], context: BlockContext) {
        self.kind = kind
        self.request = request
        self.context = context
    }

    mutating func run(
        on socket: inout PluginSocket, _ state: inout WorldState, before deadline: ContinuousClock.Instant
    ) throws(PluginError) -> TransactionResult {
        try socket.send(kind, [request[...]], before: deadline)
        for _ in 0..<Self.maxQuestions {
            let (kind, content) = try socket.receive(before: deadline)
            hasBegun = true
            if kind < ExecutorFrame.readAccount { return try finish(kind, content) }
            let answer: [UInt8]
            do throws(ExecutionError) {
                guard let found = try self.answer(kind, content, &state) else {
                    throw .executorFailed(
                        "the executor sent a frame of type \(kind) that is unknown or has the wrong length")
                }
                answer = found
            } catch {
                failure = error
                throw .broken("\(error)")
            }
            try socket.send(kind - ExecutorFrame.readAccount + ExecutorFrame.account, [answer[...]], before: deadline)
        }
        throw .broken("the executor has read more than \(Self.maxQuestions) values for one transaction")
    }

    private mutating func finish(_ kind: UInt8, _ content: ArraySlice<UInt8>) throws(PluginError) -> TransactionResult {
        isComplete = true
        switch kind {
        case ExecutorFrame.executed:
            do throws(RLPError) {
                return try TransactionResult(executed: content)
            } catch {
                throw .broken("the executor's result can't be decoded: \(error)")
            }
        case ExecutorFrame.refused:
            let why = String(decoding: content.prefix(256), as: UTF8.self)
            failure = .refused(why)
            throw .broken(why)
        case ExecutorFrame.failed:
            throw .broken("the executor has failed: \(String(decoding: content.prefix(256), as: UTF8.self))")
        default: throw .broken("the executor sent an unknown frame of type \(kind)")
        }
    }

    /// What the program wants to know of the state; nil if the question is malformed.
    private func answer(
        _ kind: UInt8, _ content: ArraySlice<UInt8>, _ state: inout WorldState
    ) throws(ExecutionError) -> [UInt8]? {
        if kind == ExecutorFrame.readBlockHash {
            guard content.count == 8 else { return nil }
            return try state.blockHash(content.reduce(0) { $0 << 8 | UInt64($1) }, in: context).bytes
        }
        guard let address = Address(content.prefix(Address.byteCount)) else { return nil }
        switch kind {
        case ExecutorFrame.readAccount where content.count == Address.byteCount:
            var writer = RLPWriter()
            let account = try state.account(address)
            writer.list { list in
                guard let account else { return }
                list.write(account.nonce)
                list.write(account.balance)
                list.write(account.codeHash)
            }
            return writer.bytes
        case ExecutorFrame.readCode where content.count == Address.byteCount: return try state.code(of: address)
        case ExecutorFrame.readSlot:
            guard let key = Hash32(content.dropFirst(Address.byteCount)) else { return nil }
            return try state.slot(key, of: address).bigEndian.bytes
        default: return nil
        }
    }
}
