enum SubscriptionID {
    /// Returns a random 128-bit ID in go-ethereum's format: hexadecimal without leading zeros.
    static func random() -> String {
        let (high, low) = (UInt64.random(in: 1...(.max)), UInt64.random(in: 0...(.max)))
        let digits = String(low, radix: 16)
        return "0x" + String(high, radix: 16) + String(repeating: "0", count: 16 - digits.count) + digits
    }
}
