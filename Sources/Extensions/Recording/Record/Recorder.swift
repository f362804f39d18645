package import StarlingDevP2P
package import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
package import StarlingKeyValue
package import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime
package import StarlingSansIO

/// Records one node from the moment it is opened.
///
/// It is `@unchecked Sendable`: its variables and `scratch` are only used on the node's home loop.
package final class Recorder: NodeRecorder, @unchecked Sendable {
    package struct Options: Sendable {
        package let path: String
        /// Recording stops when the file has this size.
        package let maxBytes: Int
        /// The name and version of this binary.
        package let program: String
        /// The consensus engine's validator key.
        package var signer: PrivateKey?
        /// Whether the private keys of node and signer are written.
        package var includesKeys = false

        package init(path: String, maxBytes: Int, program: String) {
            (self.path, self.maxBytes, self.program) = (path, maxBytes, program)
        }
    }

    private let options: Options
    private let entries: EntryWriter
    private let scratch = FieldWriter()
    private var start = Instant(nanoseconds: 0)
    private var effects: [KernelEffect] = []

    /// - Parameter onStop: called with the reason, on any thread, if recording stops. The node keeps running.
    package init(_ options: Options, onStop: @escaping @Sendable (String) -> Void) {
        self.options = options
        entries = EntryWriter(onStop: onStop)
    }

    package func open(_ node: NodeConfiguration, hosts: [any HostConfiguration], store: any KeyValueStore, now: Instant)
        throws(NodeError) -> NodeCore
    {
        let header: RecordingHeader
        do throws(RecordingError) {
            header = RecordingHeader(
                program: options.program, start: now, node: node.key.publicKey, signer: options.signer?.publicKey,
                keys: options.includesKeys ? [node.key, options.signer].compactMap(\.self) : [],
                salt: Hash32(filledBy: { for index in $0.indices { $0[index] = .random(in: 0 ... .max) } }),
                configuration: node.recorded, hosts: try hosts.map(RecordedHost.init))
            entries.begin(try RecordingFile(path: options.path, maxBytes: options.maxBytes))
        } catch {
            throw .storage("\(error)")
        }
        start = now
        entries.append(.header) { $0.put(header) }
        entries.requester = RecordingFormat.home
        defer { recordEffects([], deadline: nil) }
        return try NodeCore(
            node, hosts: hosts.map(recordingClock).map(recordingFiles), store: RecordingStore(store, to: entries),
            random: header.random(node.key), now: now)
    }

    /// Records the time limit check that block building makes before each transaction. Jobs read no other clock.
    private func recordingClock(of host: any HostConfiguration) -> any HostConfiguration {
        guard var chain = host as? EthConfiguration, var executor = chain.executor as? EVMExecutor,
            let timer = executor.timer
        else { return host }
        executor.timer = { [entries] time in
            let isLate = timer(time)
            return {
                let response = isLate()
                if let requester = entries.requester {
                    entries.recordResponse(IORequest.isLate.digest, of: requester) { $0.put(response) }
                }
                return response
            }
        }
        chain.executor = executor
        return chain
    }

    private func recordingFiles(of host: any HostConfiguration) -> any HostConfiguration {
        guard var sockets = host as? any SocketHosting else { return host }
        sockets.files = RecordingFileAccess(files: sockets.files, entries: entries)
        return sockets
    }

    package func handle(_ input: NodeInput, now: Instant, by core: inout NodeCore) {
        if entries.isRecording {
            entries.append(.input) { try input.write(to: $0.put(now.nanoseconds &- start.nanoseconds)) }
        }
        guard entries.isRecording else { return core.handle(input, now: now) }
        entries.requester = RecordingFormat.home
        core.handle(input, now: now)
        let new = core.takeEffects()
        recordEffects(new, deadline: core.deadline)
        if effects.isEmpty { effects = new } else { effects += new }
    }

    private func recordEffects(_ effects: [KernelEffect], deadline: Instant?) {
        entries.requester = nil
        entries.append(.handled) { out in
            out.put(effects.count)
            for effect in effects { EffectDigest(effect, using: scratch).write(to: out) }
            (deadline ?? .distantFuture).write(to: out)
        }
    }

    package func takeEffects(of core: inout NodeCore) -> [KernelEffect] {
        defer { effects = [] }
        // The core has pending effects only after recording has stopped.
        let later = core.takeEffects()
        return later.isEmpty ? effects : effects + later
    }

    package func run(_ job: Job, _ id: JobID) {
        guard entries.isRecording else { return job.work() }
        entries.append(.jobBegan) { $0.number(id.rawValue) }
        entries.requester = id.rawValue
        job.work()
        entries.requester = nil
        entries.append(.jobEnded) { $0.number(id.rawValue) }
    }

    /// Closes the recording after the node has stopped.
    package func finish() { entries.end(nil) }
}
