import ArgumentParser
import StarlingBitTorrent
import StarlingCommandSupport
import StarlingFiles
import StarlingRuntime

extension TorrentNode {
    /// The implementation of `StandaloneTorrentFlags.withNode`.
    static func run(
        _ settings: TorrentSettings, interrupted: String, _ body: @escaping @Sendable (TorrentNode) async throws -> Void
    ) async throws {
        let signals: SignalTrap = SignalTrap()
        FileDescriptors.raiseLimit()
        let node: TorrentNode
        do throws(TorrentError) { node = try await start(settings) } catch {
            throw CleanExit.failure("starling: \(error)")
        }
        let work: Task<Void, any Error> = Task { try await body(node) }
        Task {
            await signals.wait()
            work.cancel()
        }
        let result: Result<Void, any Error> = await work.result
        await node.stop()
        guard case .failure(let error) = result else { return }
        guard !signals.wasCaught else {
            OutputDescriptor.standardError.writeLine(interrupted)
            throw ExitCode.interrupted
        }
        throw error is ExitCode || error is ValidationError ? error : CleanExit.failure("starling: \(error)")
    }

    /// The ports, for the line that a server prints when it has started.
    package var portsText: String {
        guard let dhtPort else { return "TCP port \(port)" }
        return dhtPort == port ? "TCP and UDP port \(port)" : "TCP port \(port), DHT on UDP port \(dhtPort)"
    }
}

extension Task<Never, Never> {
    /// Suspends until the current task is cancelled.
    package static func untilCancelled() async {
        while (try? await sleep(for: .seconds(3_600))) != nil {}
    }
}
