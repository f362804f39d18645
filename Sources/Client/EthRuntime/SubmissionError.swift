public import StarlingGossip
public import StarlingRuntime

/// The reason why a transaction wasn't added to the pool.
public enum SubmissionError: Error, Sendable, CustomStringConvertible {
    /// The pool has refused the transaction.
    case rejected(PoolError)
    /// The node isn't running, or has no chain.
    case service(NodeServiceError)

    public var description: String {
        switch self {
        case .rejected(let error): "\(error)"
        case .service(let error): "\(error)"
        }
    }
}
