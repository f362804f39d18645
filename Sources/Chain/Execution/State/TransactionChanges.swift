import StarlingEVM
import StarlingKeyValue
package import StarlingPrimitives
import StarlingStorage

/// A transaction's effect on the state. Applying it to the same state again needs neither the EVM nor the store.
package struct TransactionChanges: Sendable {
    fileprivate let records: [Journal.Record]
    fileprivate let executionGas: UInt64
    fileprivate let stateGas: UInt64
    package let logCount: Int

    init(_ effect: TransactionEffect) {
        records = effect.records
        executionGas = effect.executionGas
        stateGas = effect.stateGas
        logCount = effect.logs.count
    }

    /// An upper estimate of the memory used, including the spare capacity of dictionaries and the jump analysis of new
    /// code.
    package var byteCount: Int {
        records.reduce(128) { $0 + 384 + 256 * $1.slots.count + 2 * ($1.code?.count ?? 0) }
    }
}

extension WorldState {
    /// Applies the changes of a transaction that was executed on an equal state. They can't be rolled back.
    package mutating func apply(executed changes: TransactionChanges) {
        apply(changes.records)
        record?.finishTransaction(executionGas: changes.executionGas, stateGas: changes.stateGas)
    }

    /// The root of the state without the changes in memory. On a development chain it may differ from that of the header.
    package func storedRoot() throws(ExecutionError) -> Hash32? {
        try reading { () throws(StorageError) in try reader.root() }
    }
}
