import Dispatch
package import Primitives

extension ParallelLoop {
    /// Runs `work` with its parallel loops spread over all cores.
    package static func onAllCores<Value>(_ work: () -> Value) -> Value {
        current.withValue(
            ParallelLoop { DispatchQueue.concurrentPerform(iterations: $0, execute: $1) }, operation: work)
    }
}
