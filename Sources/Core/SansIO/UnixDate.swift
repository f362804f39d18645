/// A time in seconds since the Unix epoch as a date in UTC, for people: `2026-11-04 12:00 UTC`.
package struct UnixDate: CustomStringConvertible {
    private let seconds: UInt64

    package init(_ seconds: UInt64) { self.seconds = seconds }

    /// The civil date of a day (Howard Hinnant, "chrono-Compatible Low-Level Date Algorithms", `civil_from_days`).
    package var description: String {
        let days = Int64(min(seconds / 86_400, 1 << 40)) + 719_468
        let era = days / 146_097
        let dayOfEra = days % 146_097
        let yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let shifted = (5 * dayOfYear + 2) / 153
        let month = shifted < 10 ? shifted + 3 : shifted - 9
        let year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
        func two(_ value: Int64) -> String { value < 10 ? "0\(value)" : "\(value)" }
        let minutes = Int64(seconds % 86_400 / 60)
        let day = dayOfYear - (153 * shifted + 2) / 5 + 1
        return "\(year)-\(two(month))-\(two(day)) \(two(minutes / 60)):\(two(minutes % 60)) UTC"
    }
}
