import Foundation
import Logging
import StarlingSansIO

/// A swift-log handler that writes each message as one line to a `LogOutput`.
struct LineLog: LogHandler {
    let label: String
    let part: LogPart
    let format: LogFormat
    let output: LogOutput
    var metadata: Logger.Metadata = [:]
    /// The level is stored in `output`, so that a change at run time applies to all loggers at once.
    var logLevel: Logger.Level {
        get { output.levels[part] }
        set { output.levels.common = newValue }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let now = output.time.map { Date(timeIntervalSince1970: Double($0.nanoseconds) / 1e9) } ?? Date()
        let details = metadata.merging(event.metadata ?? [:]) { $1 }
        output.write(format.line(event.level, "\(event.message)", label: label, details, at: now)) { lost in
            let text = lost == 1 ? "1 line could not be written" : "\(lost) lines could not be written"
            return format.line(.warning, text, label: label, [:], at: now)
        }
    }
}
