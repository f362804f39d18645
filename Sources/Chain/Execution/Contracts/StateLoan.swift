import StarlingBlocks
import StarlingEVM
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// Lends a `WorldState` to the EVM. The state is moved in and out, not copied, so that its caches grow in place.
final class StateLoan: StateSource {
    private var state = WorldState()
    private let context: BlockContext
    /// Why the state couldn't be read.
    private var failure: ExecutionError?

    private init(_ context: BlockContext) { self.context = context }

    static func with<Value>(
        _ state: inout WorldState, in context: BlockContext, _ body: (StateLoan) throws(Interruption) -> Value
    ) throws(ExecutionError) -> Value {
        let loan = StateLoan(context)
        swap(&loan.state, &state)
        defer { swap(&loan.state, &state) }
        do throws(Interruption) {
            return try body(loan)
        } catch {
            throw loan.reason(of: error)
        }
    }

    private func reason(of interruption: Interruption) -> ExecutionError {
        switch interruption {
        case .stateUnavailable: failure ?? .executorFailed("the state can't be read")
        case .cancelled: .cancelled
        case .uninterruptible: .uninterruptible
        }
    }

    func account(_ address: Address) throws(Interruption) -> Account? {
        try reading { () throws(ExecutionError) in try state.account(address) }
    }

    func code(_ hash: Hash32, of address: Address) throws(Interruption) -> ContractCode {
        try reading { () throws(ExecutionError) in try state.contractCode(hash, of: address) }
    }

    func slot(_ slot: UInt256, of address: Address) throws(Interruption) -> UInt256 {
        try reading { () throws(ExecutionError) in try state.slot(slot.bigEndian, of: address) }
    }

    func blockHash(_ number: UInt64) throws(Interruption) -> Hash32 {
        try reading { () throws(ExecutionError) in
            do throws(StorageError) { return try state.ancestors.hash(of: number, in: context, state.reader) } catch {
                throw .storage(error)
            }
        }
    }

    private func reading<Value>(_ body: () throws(ExecutionError) -> Value) throws(Interruption) -> Value {
        do throws(ExecutionError) {
            return try body()
        } catch {
            failure = error
            throw .stateUnavailable
        }
    }
}

/// Outputs are kept in the store's object cache, so that they count towards its size.
extension StateLoan: PrecompileCache {
    private final class Output: Sendable {
        let bytes: [UInt8]

        init(_ bytes: [UInt8]) { self.bytes = bytes }
    }

    func output(for key: Hash32) -> [UInt8]? { (state.reader.objects?[key] as? Output)?.bytes }

    func insert(_ output: [UInt8], for key: Hash32) {
        state.reader.objects?.insert(Output(output), bytes: output.count, for: key)
    }
}
