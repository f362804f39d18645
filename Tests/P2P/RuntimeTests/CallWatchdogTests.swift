import Logging
import StarlingDevP2P
import Testing

@testable import StarlingRuntime

@Suite("The watchdog of capabilities' handlers", .timeLimit(.minutes(1))) struct CallWatchdogTests {
    private struct Recorder: LogHandler {
        let lines: AsyncStream<String>.Continuation
        var metadata: Logger.Metadata = [:]
        var logLevel: Logger.Level = .warning

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { lines.yield("\(event.message)") }
    }

    @Test func namesTheHandlerThatDoesNotReturn() async {
        let (lines, continuation) = AsyncStream<String>.makeStream()
        let watchdog = CallWatchdog()
        watchdog.calling(CapabilityName("quick", version: 1))
        watchdog.calling(nil)
        watchdog.calling(CapabilityName("stuck", version: 1))
        let logger = Logger(label: "test") { _ in Recorder(lines: continuation) }
        let task = Task { await watchdog.run(logger: logger, interval: .milliseconds(5)) }
        defer { task.cancel() }
        #expect(await lines.first { _ in true }?.contains("a handler of stuck/1") == true)
    }
}
