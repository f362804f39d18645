import DevP2P
import NodeCore
package import SansIO

/// What a node has done in one piece: its opening, an input, or a job.
package struct RecordedStep {
    enum Work {
        case opening
        case input(NodeInput)
        case job(UInt64, Job)
    }

    /// Its place in the record, from 1 on. Steps are in the order of their ends.
    package internal(set) var number = 0
    /// The node's time at the last input.
    package internal(set) var time: Instant
    /// False if the record ends within it.
    package internal(set) var isFinished = false
    let work: Work
    var answers = Answers()
    var effects: [EffectMark] = []
    var deadline = Instant.distantFuture
}
