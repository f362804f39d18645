import StarlingJSONRPC

// The errors of the Engine API (execution-apis, src/engine/common.md).
extension RPCError {
    /// No payload has this id.
    static let unknownPayload = RPCError(code: -38001, message: "Unknown payload")

    /// A safe or finalized block isn't an ancestor of the head.
    static func invalidForkchoiceState(_ why: String) -> RPCError {
        RPCError(code: -38002, message: "Invalid forkchoice state: \(why)")
    }

    static func invalidPayloadAttributes(_ why: String) -> RPCError {
        RPCError(code: -38003, message: "Invalid payload attributes: \(why)")
    }

    static func tooLargeRequest(_ why: String) -> RPCError {
        RPCError(code: -38004, message: "Too large request: \(why)")
    }

    /// The method's version doesn't support the payload's fork.
    static func unsupportedFork(_ why: String) -> RPCError {
        RPCError(code: -38005, message: "Unsupported fork: \(why)")
    }
}
