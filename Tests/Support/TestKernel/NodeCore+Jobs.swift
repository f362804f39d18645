package import StarlingDevP2P
package import StarlingNodeCore
package import StarlingSansIO

extension NodeCore {
    /// Runs and completes the jobs among `effects`, and returns them. The effects that follow stay pending.
    @discardableResult
    package mutating func completeJobs(in effects: [KernelEffect], now: Instant) -> [Job] {
        var jobs: [Job] = []
        for case .run(let id, let job) in effects {
            job.work()
            handle(.jobCompleted(id), now: now)
            jobs.append(job)
        }
        return jobs
    }
}
