import Chain
import EVM
import Execution
import Primitives
import StarlingEthRPC
import StarlingJSONRPC

/// go-ethereum's `4byteTracer`: how often each function is called, by its selector and the size of its arguments.
final class SelectorTracer: ResultTracer {
    private let fork: Fork
    private var counts: [String: Int] = [:]

    init(_ fork: Fork) { self.fork = fork }

    let watchesSteps = false
    var heldBytes: Int { 64 * counts.count }

    func entered(_ frame: TracedFrame) {
        switch frame.kind {
        case .create, .create2, .selfDestruct: return
        case .call, .callCode, .delegateCall, .staticCall: break
        }
        guard frame.input.count >= 4, Precompile.at(frame.to, fork) == nil else { return }
        counts["0x\(Hex.encode(frame.input[..<4]))-\(frame.input.count - 4)", default: 0] += 1
    }

    func text(of result: TransactionResult) -> [UInt8] {
        JSON.object(counts.sorted { $0.key < $1.key }.map { JSON.Member($0.key, .number("\($0.value)")) }).encoded
    }
}
