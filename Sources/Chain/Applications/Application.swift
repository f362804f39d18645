public import StarlingPrimitives

/// A custom state machine, whose transactions blocks carry alongside Ethereum's (docs/guides/applications.md).
///
/// An application's transaction is a signed transaction to `Address(application:)`, with the payload as its data. The
/// methods run on worker threads. They must be deterministic, so that all nodes get the same result. The payload is
/// untrusted, so they must throw rather than trap.
public protocol Application: Sendable {
    /// The name in the genesis and for users: 1 to 16 characters from `a-z`, `0-9` and `-`.
    var name: String { get }

    /// Checks whether a transaction may enter the pool, against the head's state. Its writes are discarded, so it may
    /// call `execute`.
    ///
    /// - Throws: `refused`, with a reason that is returned to the sender.
    func check(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError)

    /// Executes a transaction in a block. It can't rely on `check`: the state may have changed since, and a proposer
    /// can include any transaction.
    ///
    /// - Throws: `refused`. The transaction then stays in the block as failed: it only pays its fee, and increments its
    ///   sender's nonce.
    func execute(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError)

    /// Responds to a query about the state after a block. Its writes are discarded.
    func query(_ request: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8]
}

/// An application with unpredictable response times, such as an external plugin.
package protocol RemoteApplication: Application {
    /// Returns the application for a block that this node builds, in which its transactions should take at most `time`
    /// in total.
    func forNewBlock(within time: Duration) -> any Application
}
