extension Duration {
    /// Reads what Go's `time.ParseDuration` does, such as `1m30s`; nil for another text, and for more than a day.
    package init?(goText text: String) {
        let units: [(name: String, seconds: Double)] = [
            ("ns", 1e-9), ("us", 1e-6), ("µs", 1e-6), ("ms", 1e-3), ("s", 1), ("m", 60), ("h", 3600),
        ]
        var (rest, seconds) = (text[...], 0.0)
        repeat {
            let number = rest.prefix { $0.isASCII && $0.isNumber || $0 == "." }
            let name = rest.dropFirst(number.count).prefix { $0.isLetter }
            guard let value = Double(number), let unit = units.first(where: { $0.name == name }) else { return nil }
            seconds += value * unit.seconds
            rest = rest.dropFirst(number.count + name.count)
        } while !rest.isEmpty
        guard seconds <= 86_400 else { return nil }
        self = .seconds(seconds)
    }
}
