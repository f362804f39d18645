import Logging
import StarlingEthNode
import StarlingEthRuntime
import StarlingFaults
import StarlingFiles
import StarlingFuzzer
import StarlingKeyValue
import StarlingLab
import StarlingNodeCommands
import StarlingNodeCore
import StarlingRuntime
import StarlingSansIO
import StarlingStorage
import Synchronization

/// The `NodeLog` and the periodic warnings of a simulated node.
final class SimulatedNodeLog: SimulatedLog {
    private typealias Line = (isWarning: Bool, text: String)

    private final class Buffer: Sendable {
        let lines: Mutex<[Line]> = Mutex([])
    }

    private struct Capture: LogHandler {
        let buffer: Buffer
        var logLevel: Logger.Level = .info
        var metadata: Logger.Metadata = [:]

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { buffer.lines.withLock { $0.append((event.level >= .warning, "\(event.message)")) } }
    }

    private let name: String
    private let configuration: NodeServiceConfiguration
    private let isPrinted: Bool
    private let buffer: Buffer = .init()
    private var log: NodeLog
    private var limit: LogRateLimiter
    private var watch: StandstillWatch

    init(
        _ index: Int, _ node: NodeConfiguration, _ chain: EthConfiguration, _ store: any KeyValueStore, isPrinted: Bool
    ) {
        name = Roster.name(index)
        configuration = NodeServiceConfiguration(node: node)
        self.isPrinted = isPrinted
        var log = NodeLog(verbosity: isPrinted ? 3 : 2, format: .text)
        log.handler = Capture(buffer: buffer)
        self.log = log
        limit = log.limit
        watch = StandstillWatch(store: ChainStore(store), configuration: chain)
    }

    func report(_ event: NodeEvent, now: Instant) { log.report(event, &limit, now: now) }

    func takeWarnings(_ snapshot: NodeSnapshot, now: Instant, second: Int) -> [String] {
        for warning in watch.warnings(snapshot, configuration, now: now) { log.logger.warning("\(warning)") }
        let lines = buffer.lines.withLock { exchange(&$0, with: []) }
        for line in lines where isPrinted {
            OutputDescriptor.standardOutput.writeLine(
                "\(second) s \(name) \(line.isWarning ? "warning: " : "")\(line.text)")
        }
        return lines.filter(\.isWarning).map(\.text)
    }
}

extension Scenario {
    /// Connects simulated nodes to the external plugin, and gives them logs if anything reads those.
    mutating func prepareForSimulator(_ external: ExternalConsensus, printsLogs: Bool = false) {
        makeEngine = external.engineUnderTest(consensus).driver
        guard printsLogs || checks.contains(.warnings) else { return }
        makeLog = { SimulatedNodeLog($0, $1, $2, $3, isPrinted: printsLogs) }
    }
}
