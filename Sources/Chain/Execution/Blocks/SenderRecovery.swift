package import StarlingBlocks
package import StarlingPrimitives

/// The transactions of a block, whose senders are recovered on other cores while earlier transactions execute.
package struct SenderRecovery: Sendable {
    private static let chunkSize: Int = 16

    private let transactions: [Transaction]
    private let senders: BackgroundMap<Result<Address, ExecutionError>>

    /// Starts the recovery. Call `cancel` if not all transactions are read.
    ///
    /// - Parameter known: senders that need no recovery, by transaction hash.
    package init(_ transactions: [Transaction], at fork: Fork, known: [Hash32: Address] = [:]) {
        self.transactions = transactions
        let given: [Address?] = transactions.map { known[$0.hash] }
        let isLarge: Bool = given.count { $0 == nil } > Self.chunkSize
        senders = BackgroundMap(count: given.count, chunkSize: Self.chunkSize, isLarge: isLarge) { index in
            Result { () throws(ExecutionError) in
                if let sender = given[index] { return sender }
                return try RecoveredTransaction(recovering: transactions[index], at: fork).sender
            }
        }
    }

    package var count: Int { transactions.count }

    /// Returns a transaction with its sender.
    ///
    /// - Throws: `invalidTransaction` if the signature is invalid.
    package func transaction(at index: Int) throws(ExecutionError) -> RecoveredTransaction {
        RecoveredTransaction(transactions[index], sender: try senders[index].get())
    }

    /// Returns the sender of each transaction.
    ///
    /// - Throws: `invalidTransaction` if a signature is invalid.
    package func allSenders() throws(ExecutionError) -> [Address] {
        try transactions.indices.map { (index) throws(ExecutionError) in try senders[index].get() }
    }

    /// Stops recovering senders in the background.
    package func cancel() { senders.cancel() }
}
