import Foundation
import SansIO

/// A time as the `Date` header has it (RFC 9110, section 5.6.7): `Sun, 06 Nov 1994 08:49:37 GMT`.
struct HTTPDate: CustomStringConvertible {
    private static let days = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    private var fields = tm()

    /// - Parameter time: Unix time.
    init(_ time: Instant) {
        var seconds = time_t(time.nanoseconds / 1_000_000_000)
        gmtime_r(&seconds, &fields)
    }

    var description: String {
        func two(_ number: Int32) -> String { number < 10 ? "0\(number)" : "\(number)" }
        let (day, month) = (Self.days[Int(fields.tm_wday)], Self.months[Int(fields.tm_mon)])
        return "\(day), \(two(fields.tm_mday)) \(month) \(1900 + Int(fields.tm_year)) "
            + "\(two(fields.tm_hour)):\(two(fields.tm_min)):\(two(fields.tm_sec)) GMT"
    }
}
