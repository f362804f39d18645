import StarlingBlocks
import StarlingEVM
package import StarlingExecution
package import StarlingPrimitives

extension RecoveredTransaction {
    /// The address of the contract that the transaction creates if it succeeds; nil if it has a recipient.
    package var createdContract: Address? {
        transaction.to == nil ? Address(ofContractBy: sender, nonce: transaction.nonce) : nil
    }
}
