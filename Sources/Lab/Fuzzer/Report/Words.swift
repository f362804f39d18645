import StarlingSansIO

/// Formats numbers for reports.
enum Words {
    /// With commas between thousands.
    static func count(_ number: Int) -> String {
        number < 1000 ? "\(number)" : count(number / 1000) + "," + String("\(1000 + number % 1000)".dropFirst())
    }

    /// A moment of a trial, such as 1.020.
    static func moment(_ milliseconds: Int) -> String {
        "\(milliseconds / 1000)." + String("\(1000 + milliseconds % 1000)".dropFirst())
    }

    static func time(_ milliseconds: Int) -> String {
        (milliseconds.isMultiple(of: 1000) ? "\(milliseconds / 1000)" : moment(milliseconds)) + " s"
    }

    /// In seconds, with two decimals.
    static func seconds(_ duration: Duration) -> String {
        String(moment(Int((duration.nanoseconds + 5_000_000) / 10_000_000) * 10).dropLast())
    }

    static func padded(_ text: String, to width: Int, isLeft: Bool = true) -> String {
        let space = String(repeating: " ", count: max(0, width - text.count))
        return isLeft ? text + space : space + text
    }
}
