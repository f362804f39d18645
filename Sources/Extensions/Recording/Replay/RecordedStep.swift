import StarlingDevP2P
import StarlingNodeCore
package import StarlingSansIO

/// A unit of a node's work: opening the node, handling an input, or running a job.
package struct RecordedStep {
    enum Work {
        case opening
        case input(NodeInput)
        case job(UInt64, Job)
    }

    /// The position in the recording, starting at 1. Steps are ordered by completion.
    package internal(set) var number = 0
    /// The node's time at the last input.
    package internal(set) var time: Instant
    /// False if the recording ends during this step.
    package internal(set) var isFinished = false
    let work: Work
    var responses = RecordedResponses()
    var effects: [EffectDigest] = []
    var deadline = Instant.distantFuture
}
