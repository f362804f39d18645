/// A JSON-RPC error (JSON-RPC 2.0, section 5.1). Messages that wallets match are the same as go-ethereum's.
public struct RPCError: Error, Hashable, Sendable {
    /// The error code. -32768 to -32000 are reserved for the errors that JSON-RPC and Ethereum define.
    public var code: Int
    /// A human-readable message of one sentence.
    public var message: String
    /// Machine-readable details, such as a contract's revert data; nil for most errors.
    public var data: [UInt8]?
    /// Whether the error is transient, so that the same call may succeed a moment later.
    var isTransient = false
    /// The range of stored blocks, which is sent as `data` because clients match the message exactly.
    var storedBlocks: ClosedRange<UInt64>?

    /// Whether the node itself has failed.
    package var isInternal: Bool { code == -32603 }

    /// Creates an error with a method-specific code.
    public init(code: Int, message: String) {
        self.code = code
        self.message = message
    }

    /// The body is not JSON.
    static let parseError = RPCError(code: -32700, message: "parse error")

    /// The body is valid JSON, but not a valid request.
    static func invalidRequest(_ why: String) -> RPCError { RPCError(code: -32600, message: why) }

    static func unknownMethod(_ name: String) -> RPCError {
        RPCError(code: -32601, message: "the method \(name) does not exist/is not available")
    }

    /// Only development chains have the method.
    package static func developmentMethod(_ name: String) -> RPCError {
        var error: RPCError = unknownMethod(name)
        error.message += ": it is only available on development chains (starling dev)"
        return error
    }

    /// The node has the method, but it isn't enabled.
    package static func disabledMethod(_ name: String) -> RPCError {
        var error = unknownMethod(name)
        error.message += ": to enable it, add \(name.prefix { $0 != "_" }) to --http.api"
        return error
    }

    /// Error -32601 for a control method and a read-only client.
    package static func controlMethod(_ name: String) -> RPCError {
        var error = unknownMethod(name)
        error.message += ": access is read-only; use IPC, or a full token if the node runs without --rpc.readonly"
        return error
    }

    /// Error -32602: the parameters aren't what the method expects.
    public static func invalidParameters(_ why: String) -> RPCError { RPCError(code: -32602, message: why) }

    package static func invalidArgument(_ index: Int, _ why: String) -> RPCError {
        invalidParameters("invalid argument \(index): \(why)")
    }

    /// Error -32603: the node itself has failed, for example its disk.
    public static func internalError(_ why: String) -> RPCError { RPCError(code: -32603, message: why) }

    /// Error -32000: the request is valid, but can't be fulfilled.
    public static func failed(_ why: String) -> RPCError { RPCError(code: -32000, message: why) }

    /// The responses to a batch are larger than `RPCOptions.maxResponseBytes`.
    package static let responseTooLarge = RPCError(code: -32003, message: "response too large")

    /// The call has exceeded its time limit. The message is go-ethereum's.
    static let timedOut = RPCError(code: -32002, message: "request timed out")

    /// Too many calls are queued (EIP-1474, "limit exceeded").
    static let busy = RPCError(
        code: -32005, message: "limit exceeded: too many calls are queued, try again later")

    /// The server is stopping, or the client has disconnected.
    package static let stopping = internalError("the server is stopping")

    /// The node has pruned the block's body and receipts (EIP-4444).
    ///
    /// - Parameter stored: the blocks whose history is complete; nil if there are none, or if they don't explain the error.
    static func prunedHistory(stored: ClosedRange<UInt64>?) -> RPCError {
        var error: RPCError = RPCError(code: 4444, message: "pruned history unavailable")
        error.storedBlocks = stored
        return error
    }

    /// go-ethereum's error for an unknown transaction hash during a backfill. web3.py matches it, and keeps waiting.
    static let indexingInProgress: RPCError = .failed("transaction indexing is in progress")

    /// The requested item doesn't exist (EIP-1474, "resource not found").
    package static func notFound(_ why: String) -> RPCError { RPCError(code: -32001, message: why) }

    /// There is no block for a tag (ethereum/execution-apis, "unknown block").
    static func unknownBlock(_ tag: String) -> RPCError { RPCError(code: -39001, message: "\(tag) block not found") }

    package var json: JSON {
        if let storedBlocks {
            let range: JSON = [
                "oldestBlock": .quantity(storedBlocks.lowerBound), "newestBlock": .quantity(storedBlocks.upperBound),
            ]
            return ["code": .number(String(code)), "message": .string(message), "data": range]
        }
        guard let data else { return ["code": .number(String(code)), "message": .string(message)] }
        return ["code": .number(String(code)), "message": .string(message), "data": .data(data)]
    }
}
