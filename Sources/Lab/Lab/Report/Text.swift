/// Formats numbers for people.
package enum Text {
    /// Three significant digits.
    package static func short(_ number: Double) -> String {
        if number == number.rounded(), abs(number) < 100_000 { return "\(Int(number))" }
        if abs(number) >= 100 { return grouped(number) }
        var digits = 1
        while digits < 12, abs(number) * scale(digits) < 100 { digits += 1 }
        var text = fixed(number, digits)
        while text.last == "0" { text.removeLast() }
        return text.last == "." ? String(text.dropLast()) : text
    }

    private static func scale(_ digits: Int) -> Double { (0..<digits).reduce(1) { product, _ in product * 10 } }

    /// With this many digits after the point.
    private static func fixed(_ number: Double, _ digits: Int) -> String {
        guard let scaled = Int(exactly: (abs(number) * scale(digits)).rounded(.toNearestOrEven)) else {
            return "\(number)"
        }
        let text = String(repeating: "0", count: max(0, digits + 1 - "\(scaled)".count)) + "\(scaled)"
        return (number < 0 ? "-" : "") + text.dropLast(digits) + (digits > 0 ? "." + text.suffix(digits) : "")
    }

    package static func percent(_ share: Double) -> String {
        let percent = share * 100
        return percent == percent.rounded() ? "\(Int(percent)) %" : fixed(percent, 1) + " %"
    }

    /// Formats a share close to 1 as a percentage. It is rounded down, so that 100 % means all.
    package static func finePercent(_ share: Double) -> String {
        let percent = (share * 10_000).rounded(.down) / 100
        return percent == percent.rounded() ? "\(Int(percent)) %" : fixed(percent, 2) + " %"
    }

    package static func copies(_ count: Double) -> String { short(count) + " duplicates" }

    /// With a space between thousands.
    package static func grouped(_ number: Double) -> String {
        let digits = Array("\(Int(clamping: Int64(number.rounded())))".reversed())
        let groups = stride(from: 0, to: digits.count, by: 3).map { String(digits[$0..<min($0 + 3, digits.count)]) }
        return String(groups.joined(separator: " ").reversed())
    }

    /// Bytes per second, in a suitable unit.
    package static func rate(_ bytes: Double) -> String {
        switch bytes {
        case 1_000_000...: fixed(bytes / 1_000_000, 2) + " MB/s"
        case 1000...: fixed(bytes / 1000, 1) + " kB/s"
        default: fixed(bytes, 0) + " B/s"
        }
    }

    /// Seconds; short times in milliseconds.
    package static func time(_ seconds: Double) -> String {
        seconds < 1 ? fixed(seconds * 1000, 0) + " ms" : fixed(seconds, 2) + " s"
    }
}
