import CText

/// A time in seconds since the Unix epoch as a date in UTC, for people: `2026-11-04 12:00 UTC`.
package struct UnixDate: CustomStringConvertible {
    private let seconds: UInt64

    package init(_ seconds: UInt64) { self.seconds = seconds }

    package var description: String { formatted("%Y-%m-%d %H:%M UTC") }

    /// The date in a format of `strftime`, with English names.
    package func formatted(_ format: String) -> String {
        // The year must fit into 32 bits.
        let seconds = Int64(min(seconds, 1 << 55))
        return String(unsafeUninitializedCapacity: 64) { text_format_time(seconds, format, $0.baseAddress, $0.count) }
    }
}
