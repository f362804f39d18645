package import StarlingBlocks
package import StarlingPrimitives

/// Provides the state before the transaction. The EVM reads each account and slot once.
package protocol StateSource: AnyObject {
    /// The account at an address; nil if there is none.
    func account(_ address: Address) throws(Interruption) -> Account?

    /// Returns the code of an account that has code.
    func code(_ hash: Hash32, of address: Address) throws(Interruption) -> ContractCode

    func slot(_ slot: UInt256, of address: Address) throws(Interruption) -> UInt256

    /// The hash of one of the 256 blocks before this one; zero for other numbers.
    func blockHash(_ number: UInt64) throws(Interruption) -> Hash32
}
