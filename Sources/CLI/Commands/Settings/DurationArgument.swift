import ArgumentParser
import SansIO

/// The value of `--duration`, which is a number of seconds or has units, such as `90s` or `1h30m`.
enum DurationArgument {
    static func seconds(_ text: String) throws -> Double {
        guard let seconds = Double(text) ?? Duration(goText: text)?.inSeconds, abs(seconds) <= Double(Int.max) else {
            throw ValidationError("use a number of seconds, or a duration such as 90s, 5m or 1h, up to 24h")
        }
        return seconds
    }

    /// Adds the unit to a number of seconds.
    static func withUnit(_ text: String) -> String { Double(text) == nil ? text : text + "s" }
}
