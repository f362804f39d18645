import Dispatch
import NIOCore
package import StarlingPrimitives

extension ParallelLoop {
    /// The calling thread occupies one core.
    private static let otherCores: Int = System.coreCount - 1

    private static let threaded = ParallelLoop(
        { DispatchQueue.concurrentPerform(iterations: $0, execute: $1) },
        background: { maxThreads, work in
            for _ in 0..<min(maxThreads, otherCores) { DispatchQueue.global().async(execute: work) }
        })

    /// Runs `work` with its parallel loops spread over all cores.
    package static func onAllCores<Value>(_ work: () -> Value) -> Value { current.withValue(threaded, operation: work) }
}
