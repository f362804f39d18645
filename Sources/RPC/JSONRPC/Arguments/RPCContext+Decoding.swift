import StarlingPrimitives

extension RPCContext {
    /// The size in bytes of the largest request that is decoded on the calling thread, in about a millisecond.
    private static let maxBytesDecodedInPlace: Int = 32 << 10

    /// Runs `body`, which converts a call's arguments from JSON.
    ///
    /// For a large request it runs on one of the low-priority threads for `work`, under their deadline, so that it can't block the
    /// cooperative thread pool. It doesn't start if the client has disconnected.
    package func decode<Value: Sendable>(
        for work: Work = .contract, _ body: @escaping @Sendable () throws(RPCError) -> Value
    ) async throws(RPCError) -> Value {
        guard caller.bytes > Self.maxBytesDecodedInPlace else { return try body() }
        let contract: Address? = work == .contract ? .zero : nil
        return try await workers[work].run(for: caller, contract: contract) { (_) throws(RPCError) in try body() }
    }
}
