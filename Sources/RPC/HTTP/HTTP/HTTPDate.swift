import StarlingSansIO

/// Formats the `Date` header (RFC 9110, section 5.6.7) once per second: `Sun, 06 Nov 1994 08:49:37 GMT`.
struct HTTPDate {
    private var last: (seconds: UInt64, text: String)?

    /// - Parameter time: Unix time.
    mutating func text(of time: Instant) -> String {
        let seconds = UInt64(clamping: time.nanoseconds / 1_000_000_000)
        if let last, last.seconds == seconds { return last.text }
        let text: String = UnixDate(seconds).formatted("%a, %d %b %Y %H:%M:%S GMT")
        last = (seconds, text)
        return text
    }
}
