import ArgumentParser
import StarlingSansIO

/// A time such as `--duration`, which is a number of seconds or has units, such as `90s` or `1h30m`.
package enum DurationArgument {
    package static func seconds(_ text: String) throws -> Double {
        guard let seconds = Double(text) ?? Duration(goText: text)?.inSeconds, abs(seconds) <= Double(Int.max) else {
            throw ValidationError("use a number of seconds, or a duration such as 90s, 5m or 1h, up to 24h")
        }
        return seconds
    }

    package static func wholeSeconds<Seconds: FixedWidthInteger>(_ text: String) throws -> Seconds {
        guard let seconds = Seconds(text) ?? Duration(goText: text).flatMap({ Seconds(exactly: $0.inSeconds) }) else {
            throw ValidationError("use whole seconds, such as 2, 2s or 1m")
        }
        return seconds
    }

    /// Adds the unit to a number of seconds.
    package static func withUnit(_ text: String) -> String { Double(text) == nil ? text : text + "s" }
}
