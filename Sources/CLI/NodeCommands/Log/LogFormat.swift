import ArgumentParser
import Foundation
import Logging
import StarlingCommandSupport
import StarlingPrimitives

/// The format of the log.
package enum LogFormat: String, CaseIterable, ExpressibleByArgument {
    /// `2026-11-23T06:00:00.123Z info     text key=value`
    case text
    /// One object per line: `time`, `level`, `label`, `message`, and `metadata` if there is any. Lines about a block or a peer have
    /// `number`, `hash` and `peer` too.
    case json

    /// Longer texts are truncated: they may include text from peers.
    static let maxBytes = 4096

    func line(_ level: Logger.Level, _ message: String, label: String, _ metadata: Logger.Metadata, at time: Date)
        -> String
    {
        let date = time.formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true))
        var metadata = metadata
        let subject = metadata.takeSubject()
        switch self {
        case .text:
            let details = metadata.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value)" }.joined()
            return "\(date) \(level.rawValue.padding(to: 8)) \(Self.cut(message + details).visible)\n"
        case .json:
            let entry = Entry(
                time: date, level: level.rawValue, label: label, message: Self.cut(message),
                metadata: metadata.isEmpty ? nil : metadata.mapValues { Self.cut("\($0)") }, number: subject.number,
                hash: subject.hash.map { "\($0)" }, peer: subject.peer?.hex)
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            // An object of strings and numbers always encodes.
            let object = (try? encoder.encode(entry)).map { String(decoding: $0, as: UTF8.self) } ?? "{}"
            return object.visibleJSON + "\n"
        }
    }

    private struct Entry: Encodable {
        let time: String
        let level: String
        let label: String
        let message: String
        let metadata: [String: String]?
        let number: UInt64?
        let hash: String?
        let peer: String?
    }

    private static func cut(_ text: String) -> String {
        guard text.utf8.count > maxBytes else { return text }
        return String(decoding: text.utf8.prefix(maxBytes), as: UTF8.self) + "…"
    }
}
