import ArgumentParser
import StarlingCommandSupport
import StarlingGenesis
import StarlingHistory
import StarlingRocksStore
import StarlingRuntime
import StarlingStorage

/// An open database with the files, directories and mirrors to import into it.
struct ImportSession: Sendable {
    let chain: ChainStore
    let network: NetworkDefinition
    let reporter: HistoryReporter
    private let sources: [ArchiveSource]
    private let directory: HistoryDirectory

    /// Runs `body` until it returns its warnings about missing blocks, or until Ctrl-C cancels it. Then prints the head.
    ///
    /// - Parameter command: the prefix of an error message.
    static func run(
        _ command: String, _ arguments: [String], into target: DatabaseCommand.Target,
        _ body: @escaping @Sendable (ImportSession) async throws -> [String]
    ) async throws {
        do {
            let sources = try await ArchiveSource.list(arguments)
            let (store, network) = try target.openChain(.making)
            defer { store.close() }
            let session = ImportSession(
                chain: ChainStore(store), network: network,
                reporter: HistoryReporter(printsProgressLines: !sources.allSatisfy(\.isSingleFile)), sources: sources,
                directory: HistoryDirectory(dataDirectory: target.network.folder))
            let signals = SignalTrap()
            let work = Task(executorPreference: BlockingExecutor.shared) { try await body(session) }
            Task {
                await signals.wait()
                work.cancel()
            }
            let result = await work.result
            session.reporter.end()
            let isInterrupted = signals.wasCaught
            let warnings = isInterrupted ? [] : try result.get()
            if let head = try session.chain.head() { print("head \(head.number) \(head.hash)") }
            for text in warnings { warn(text) }
            if isInterrupted { print("interrupted; run the same command to resume") }
            if isInterrupted || !warnings.isEmpty { throw ExitCode.partial }
        } catch let status as ExitCode {
            throw status
        } catch {
            throw CleanExit.failure("\(command): \(error)")
        }
    }

    /// Imports the sources, and returns the span of each one's blocks.
    func importBlocks(with importer: HistoryImporter) async throws -> [Range<UInt64>] {
        defer { reporter.end() }
        return try await ArchiveImport(importer, directory: directory, report: reporter.report).run(sources)
    }
}
