public import StarlingDevP2P

/// A JSON-RPC method that a consensus engine offers to the node's operator.
public struct ConsensusMethod: Hashable, Sendable {
    /// Namespace and name, such as `rotation_vote`.
    public let name: String
    /// The names of the parameters in order. Optional ones end with `?` and come last.
    public let parameters: [String]
    /// A one-sentence description.
    public let summary: String
    /// Whether a call changes the node's behaviour.
    public let changesNode: Bool

    public init(_ name: String, _ summary: String) { self.init(name, [], summary) }

    public init(_ name: String, _ parameters: [String], _ summary: String, changesNode: Bool = false) {
        self.name = name
        self.parameters = parameters
        self.summary = summary
        self.changesNode = changesNode
    }
}

/// A call of a `ConsensusMethod`.
public struct ConsensusCall: Sendable {
    /// The name of the method.
    public let method: String
    /// One argument per parameter; null for omitted ones.
    public let arguments: [ConsensusValue]
    /// Receives the result. Reply to every call exactly once.
    public let receiver: ReplyTo<Result<ConsensusValue, ConsensusCallError>>

    public init(
        _ method: String, _ arguments: [ConsensusValue],
        _ receiver: ReplyTo<Result<ConsensusValue, ConsensusCallError>>
    ) {
        self.method = method
        self.arguments = arguments
        self.receiver = receiver
    }
}

/// Why a call has failed.
public enum ConsensusCallError: Error, Hashable, Sendable {
    /// The argument at this index is invalid. The text describes what is expected.
    case argument(Int, String)
    /// The call failed for the given reason.
    case failed(String)
}
