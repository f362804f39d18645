import Dispatch
import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingPrimitives
import StarlingRuntime
import Synchronization
import Testing

@Suite("Thread hops", .timeLimit(.minutes(1)))
struct ThreadHopTests {
    /// Counts how often a task is scheduled on it.
    private final class CountingExecutor: TaskExecutor {
        let count = Atomic(0)
        private let queue = DispatchQueue(label: "counting")

        func enqueue(_ job: consuming ExecutorJob) {
            count.add(1, ordering: .relaxed)
            let job = UnownedJob(job)
            queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
        }
    }

    @Test func aSubmissionResumesItsCallerOnce() async throws {
        let service = try TestNode.service(0)
        try await service.start()
        let transaction = DynamicFeeTransaction(
            chainID: Genesis.devnetChainID, nonce: 0, maxPriorityFeePerGas: UInt256(1_000_000_000),
            maxFeePerGas: UInt256(10_000_000_000), gasLimit: 21_000, to: DevAccounts.address(1), value: UInt256(1)
        ).signed(by: DevAccounts.key(0))
        let executor = CountingExecutor()
        let (results, resumptions) = await Task(executorPreference: executor) {
            let before = executor.count.load(ordering: .relaxed)
            let results = await CommandSender(service).submit(all: [PooledTransaction(transaction)])
            return (results, executor.count.load(ordering: .relaxed) - before)
        }.value
        await service.stop()
        #expect(try results.map { try $0.get() } == [transaction.hash])
        #expect(resumptions <= 1)
    }
}
