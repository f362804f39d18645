package import Chain
package import Consensus
package import EthCrypto
import Synchronization

/// A consensus program for drivers that run in virtual time. Each event is written to the program and its answer is read before
/// the driver's method returns, so the same seed gives the same run.
///
/// Each driver has a connection of its own, from its first event until its last copy is released. Drivers of one program may run
/// on different threads. One that gives up on the program emits a `ProgramFault` with the reason, such as the text of an
/// exception, and only relays messages from then on.
package final class LockstepPlugin: Sendable {
    private final class Connection: ProgramLink {
        private let program: LockstepPlugin
        private let socket = Mutex<PluginSocket?>(nil)

        init(_ program: LockstepPlugin) { self.program = program }

        func answer(to event: [UInt8]) throws(ProgramFault) -> [UInt8] {
            let deadline = ContinuousClock.now + ProgramLimits.patience
            do throws(PluginError) {
                return try socket.withLock { (kept) throws(PluginError) in
                    var socket = if let open = kept.take() { open } else { try program.connect(before: deadline) }
                    defer { kept = socket }
                    try socket.send(event + [PluginLineCodec.end], before: deadline)
                    return try socket.receiveLine(before: deadline)
                }
            } catch {
                if case .broken = error {} else { program.lost.store(true, ordering: .relaxed) }
                throw ProgramFault("\(error)")
            }
        }

        func close() { socket.withLock { $0 = nil } }
    }

    private let path: String
    private let lost = Atomic(false)

    /// - Parameter path: of the socket that the program listens on.
    package init(path: String) { self.path = path }

    /// Whether a driver has found that the program has ended, can't be reached, or doesn't answer in time. After an exception or a
    /// wrong answer it still serves other connections.
    package var isLost: Bool { lost.load(ordering: .relaxed) }

    /// The driver for one life of a node; nil unless the genesis has one of `ConsensusProgram.plugins`.
    package func driver(genesis: Genesis, key: PrivateKey?) -> (any ConsensusDriver)? {
        for plugin in ConsensusProgram.plugins {
            guard var driver = plugin.init(genesis: genesis, key: key) else { continue }
            driver.link = Connection(self)
            return driver
        }
        return nil
    }

    private func connect(before deadline: ContinuousClock.Instant) throws(PluginError) -> PluginSocket {
        try PluginSocket(path: path, maxFrameBytes: ProgramLimits.maxLineBytes, before: deadline)
    }
}
