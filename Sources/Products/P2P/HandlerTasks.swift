import Dispatch
import StarlingDevP2P
import StarlingMessaging
import StarlingRuntime
import Synchronization

/// Runs the request handlers that `MessageProtocol` starts, each in its own task.
final class HandlerTasks: Sendable {
    /// Gives a synchronous handler a thread that it may block: Dispatch adds threads for serial queues on demand.
    private final class ThreadExecutor: TaskExecutor {
        private let queue: DispatchQueue = .init(label: "starling.handler")

        func enqueue(_ job: consuming ExecutorJob) {
            let job = UnownedJob(job)
            queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
        }
    }

    let log: MessageLogger
    private let name: CapabilityName
    private let tasks: Mutex<[UInt64: Task<Void, Never>]> = Mutex([:])
    /// The service retains this object too, until `drain`. A node must keep serving even if the application drops it.
    private let service: Mutex<NodeService?>

    init(_ name: CapabilityName, of service: NodeService) {
        self.name = name
        log = MessageLogger(service.configuration.logger)
        self.service = Mutex(service)
    }

    func perform(_ effect: HandlerEffect) {
        switch effect {
        case .start(let number, let handler, let request, let peer):
            guard let service = service.withLock({ $0 }) else { return }
            tasks.withLock { tasks in
                tasks[number] = Task.detached(executorPreference: handler.runAsync == nil ? ThreadExecutor() : nil) {
                    let result = await handler.runAsync?(request, peer) ?? handler.runBlocking(request, peer)
                    self.log.handled(handler.name, for: peer, result)
                    self.tasks.withLock { $0[number] = nil }
                    try? await service.send(MessageCommand(finished: number, result), to: self.name)
                }
            }
        case .cancel(let number): tasks.withLock { $0[number] }?.cancel()
        }
    }

    /// Releases the stopped service, and waits until all handlers have returned, even if the caller is cancelled.
    func drain(until deadline: ContinuousClock.Instant) async {
        service.withLock { $0 = nil }
        await Task {
            while !tasks.withLock({ $0.isEmpty }), .now < deadline { try? await Task.sleep(for: .milliseconds(10)) }
        }.value
    }
}
