public import Primitives

/// Transactions of one's own, which blocks carry beside Ethereum's, and the state that they change (docs/guides/applications.md).
///
/// A transaction of an application is a signed transaction to `Address(application:)`, whose data is the payload. The methods run on
/// worker threads, and must give the same result on all nodes: they depend on their arguments only. Anybody chooses the payload, so
/// they throw and never trap.
public protocol Application: Sendable {
    /// The name by which the genesis and users know it: 1 to 16 of `a-z`, `0-9` and `-`.
    var name: String { get }

    /// Decides whether a transaction may enter the pool, on the state of the head. What it writes is dropped, so it may call `execute`.
    ///
    /// - Throws: `refused` with the reason, which the sender gets.
    func check(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError)

    /// Executes a transaction of a block. It can't rely on `check`: the state has changed since, and an author can put anything into a block.
    ///
    /// - Throws: `refused`. The transaction is in the block then, has failed, and changes nothing but its sender's balance and nonce.
    func execute(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError)

    /// Answers a question about the state after a block. What it writes is dropped.
    func query(_ request: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8]
}

/// An application whose answers take an unknown time, such as a program outside the node.
package protocol RemoteApplication: Application {
    /// The application for a block that is made here, and whose transactions should take no more than `time` together.
    func forNewBlock(within time: Duration) -> any Application
}
