package import StarlingBlocks
package import StarlingEngines
package import StarlingEthCrypto
import StarlingPrimitives
import Synchronization

/// An external consensus plugin for engines that run in virtual time.
///
/// An engine sends each event and blocks until the plugin responds, so the same seed produces the same run. Each engine has its own
/// connection, from its first event until its last copy is released, and engines may run on different threads. An engine whose
/// plugin fails emits a `ProgramFault` with the reason, and only relays messages from then on.
package final class LockstepPlugin: Sendable {
    private typealias Transport = PluginTransport<PluginLineCodec>

    /// One engine's session. It never reconnects by itself, because the plugin's state belongs to the connection.
    private final class Session: ProgramLink {
        private let plugin: LockstepPlugin
        private let connection: Mutex<Transport.Connection?> = Mutex(nil)

        init(_ plugin: LockstepPlugin) { self.plugin = plugin }

        func answer(to event: [UInt8]) throws(ProgramFault) -> [UInt8] {
            let deadline: ContinuousClock.Instant = .now + ProgramLimits.patience
            do throws(PluginError) {
                return try connection.withLock { (stored) throws(PluginError) in
                    var connection: Transport.Connection =
                        if let open = stored.take() { open } else { try plugin.transport.connect(before: deadline) }
                    defer { stored = connection }
                    connection.deadline = deadline
                    try connection.send(event)
                    return try connection.receive()
                }
            } catch {
                if case .failed = error {} else { plugin.lost.store(true, ordering: .relaxed) }
                throw ProgramFault("\(error)")
            }
        }

        func close() { connection.withLock { $0 = nil } }
    }

    private let transport: Transport
    private let lost: Atomic<Bool> = Atomic(false)

    /// - Parameter path: The Unix socket that the plugin listens on.
    package init(path: String) { transport = ConsensusLineSession.transport(path: path) }

    /// Whether the plugin has exited, was unreachable or timed out. An exception or an invalid response doesn't count, because the
    /// plugin still serves other connections.
    package var isLost: Bool { lost.load(ordering: .relaxed) }

    /// Returns the engine for one session of a node, or nil unless the genesis selects one of `ConsensusProgram.plugins`.
    package func driver(genesis: Genesis, key: PrivateKey?) -> (any ConsensusDriver)? {
        for plugin in ConsensusProgram.plugins {
            guard var driver = plugin.init(genesis: genesis, key: key) else { continue }
            driver.link = Session(self)
            return driver
        }
        return nil
    }

    /// Returns the fault bound that the plugin declares, in a session of its own. Nil if it declares none, or fails.
    package func faultBound(as consensus: any ConsensusPlugin.Type) -> FaultBound? {
        var genesis: Genesis = .devnet()
        let accounts: [Address] = (0..<8).map { DevAccounts.signerKey($0).publicKey.address }
        consensus.configure(&genesis, producers: accounts.sorted(), period: 1)
        return (driver(genesis: genesis, key: DevAccounts.signerKey(0)) as? any ProgramPlugin)?.declaredFaultBound()
    }
}
