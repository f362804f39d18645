import NIOCore
import NIOPosix

/// The event loops that a service runs on: its own, or those of the process.
final class EventLoops: Sendable {
    let group: MultiThreadedEventLoopGroup
    private let areOwned: Bool

    /// - Parameter count: number of loops to create; nil uses those of the process.
    init(count: Int?) {
        // SwiftNIO traps if it can't create a thread or its file descriptors.
        let limit = max(64, System.coreCount)
        group = count.map { MultiThreadedEventLoopGroup(numberOfThreads: min(max(1, $0), limit)) } ?? .singleton
        areOwned = count != nil
    }

    // Not at the end of `stop`: a stopped service still handles calls on its loop.
    deinit { if areOwned { group.shutdownGracefully { _ in } } }
}
