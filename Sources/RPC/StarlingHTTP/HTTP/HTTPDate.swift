import Foundation
import SansIO

/// Formats the `Date` header (RFC 9110, section 5.6.7) once per second: `Sun, 06 Nov 1994 08:49:37 GMT`.
struct HTTPDate {
    private static let days = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    private var last: (seconds: time_t, text: String)?

    /// - Parameter time: Unix time.
    mutating func text(of time: Instant) -> String {
        let seconds: time_t = time_t(time.nanoseconds / 1_000_000_000)
        if let last, last.seconds == seconds { return last.text }
        let text: String = Self.format(seconds)
        last = (seconds, text)
        return text
    }

    private static func format(_ seconds: time_t) -> String {
        var (seconds, fields): (time_t, tm) = (seconds, tm())
        gmtime_r(&seconds, &fields)
        func two(_ number: Int32) -> String { number < 10 ? "0\(number)" : "\(number)" }
        let (day, month) = (Self.days[Int(fields.tm_wday)], Self.months[Int(fields.tm_mon)])
        return "\(day), \(two(fields.tm_mday)) \(month) \(1900 + Int(fields.tm_year)) "
            + "\(two(fields.tm_hour)):\(two(fields.tm_min)):\(two(fields.tm_sec)) GMT"
    }
}
