import StarlingBlocks
import StarlingEVM
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

/// go-ethereum's `4byteTracer`: how often each function is called, by its selector and the size of its arguments.
final class SelectorTracer: ResultTracer {
    private let fork: Fork
    private var counts: [String: Int] = [:]
    let budget: TraceBudget

    init(_ fork: Fork, budget: TraceBudget) { (self.fork, self.budget) = (fork, budget) }

    let watchesSteps = false

    func entered(_ frame: TracedFrame) {
        switch frame.kind {
        case .create, .create2, .selfDestruct: return
        case .call, .callCode, .delegateCall, .staticCall: break
        }
        guard frame.input.count >= 4, Precompile.at(frame.to, fork) == nil else { return }
        let key: String = "0x\(Hex.encode(frame.input[..<4]))-\(frame.input.count - 4)"
        guard counts[key] != nil || budget.reserve(64) else { return }
        counts[key, default: 0] += 1
    }

    func text(of result: TransactionResult) -> [UInt8] {
        JSON.object(counts.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .number("\($0.value)")) }).encoded
    }
}
