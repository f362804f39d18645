import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import StarlingRLP

/// One transaction or system call on an executor plugin: the request, the plugin's state reads and the result.
struct ExecutorExchange {
    /// The request's frame type.
    let type: UInt8
    /// The request's payload.
    let request: [UInt8]
    let context: BlockContext
    /// The error, if it isn't the plugin's fault.
    private(set) var failure: ExecutionError?
    /// Whether the plugin has sent any frame for this request.
    private(set) var hasResponded = false

    /// Each read caches a value in memory. A cold slot costs 2,100 gas (EIP-2929), and a plugin reads each slot once.
    private static let maxReads = 1 << 18

    init(_ type: UInt8, _ request: [UInt8], context: BlockContext) {
        self.type = type
        self.request = request
        self.context = context
    }

    /// Sends the request and serves the plugin's state reads.
    ///
    /// - Returns: The plugin's last frame. The connection can then be reused, even if the frame reports a failure.
    mutating func run(
        on connection: inout PluginTransport<PluginFrameCodec>.Connection, _ state: inout WorldState
    ) throws(PluginError) -> PluginFrameCodec.Message {
        try connection.send((type, request[...]))
        for _ in 0..<Self.maxReads {
            let (type, payload): PluginFrameCodec.Message = try connection.receive()
            hasResponded = true
            if type < ExecutorFrame.readAccount { return (type, payload) }
            let response: [UInt8]
            do throws(ExecutionError) {
                guard let found = try read(type, payload, &state) else {
                    throw .executorFailed(
                        "the executor sent a frame of type \(type) that is unknown or has the wrong length")
                }
                response = found
            } catch {
                failure = error
                throw .failed("\(error)")
            }
            try connection.send((type - ExecutorFrame.readAccount + ExecutorFrame.account, response[...]))
        }
        throw .failed("the executor has read more than \(Self.maxReads) values for one transaction")
    }

    /// Decodes the plugin's last frame.
    mutating func result(from frame: PluginFrameCodec.Message) throws(PluginError) -> TransactionResult {
        let (type, payload): PluginFrameCodec.Message = frame
        switch type {
        case ExecutorFrame.executed:
            do throws(RLPError) {
                return try TransactionResult(executed: payload)
            } catch {
                throw .failed("the executor's result can't be decoded: \(error)")
            }
        case ExecutorFrame.refused:
            let reason = String(decoding: payload.prefix(256), as: UTF8.self)
            failure = .refused(reason)
            throw .failed(reason)
        case ExecutorFrame.failed:
            throw .failed("the executor has failed: \(String(decoding: payload.prefix(256), as: UTF8.self))")
        default: throw .failed("the executor sent an unknown frame of type \(type)")
        }
    }

    /// Returns the state that the plugin requests, or nil if the request is malformed.
    private func read(
        _ type: UInt8, _ payload: ArraySlice<UInt8>, _ state: inout WorldState
    ) throws(ExecutionError) -> [UInt8]? {
        if type == ExecutorFrame.readBlockHash {
            guard payload.count == 8 else { return nil }
            return try state.blockHash(UInt64(bigEndianBytes: payload), in: context).bytes
        }
        guard let address = Address(payload.prefix(Address.byteCount)) else { return nil }
        switch type {
        case ExecutorFrame.readAccount where payload.count == Address.byteCount:
            var writer = RLPWriter()
            let account = try state.account(address)
            writer.list { list in
                guard let account else { return }
                list.write(account.nonce)
                list.write(account.balance)
                list.write(account.codeHash)
            }
            return writer.bytes
        case ExecutorFrame.readCode where payload.count == Address.byteCount: return try state.code(of: address)
        case ExecutorFrame.readSlot:
            guard let key = Hash32(payload.dropFirst(Address.byteCount)) else { return nil }
            return try state.slot(key, of: address).bigEndian.bytes
        default: return nil
        }
    }
}
