import Primitives

extension RPCContext {
    /// The size of the largest request whose arguments are decoded in place. That takes about a millisecond.
    private static let maxBytesDecodedInPlace: Int = 32 << 10

    /// Runs `body`, which converts the arguments of an EVM call from JSON.
    ///
    /// For a large request it runs on one of the EVM's low-priority threads, under their deadline, so that it can't block the
    /// cooperative thread pool. It doesn't start if the client has disconnected.
    package func decode<Value: Sendable>(
        _ body: @escaping @Sendable () throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        guard caller.bytes > Self.maxBytesDecodedInPlace else { return try body() }
        return try await workers[.contract].run(for: caller, contract: .zero) { (_) throws(RPCError) in try body() }
    }
}
