package import StarlingPrimitives

// Decodes the quantity and data types of Ethereum's JSON-RPC. The error messages are go-ethereum's.
extension JSON {
    package func text() throws(ArgumentError) -> String {
        guard case .string(let text) = self else { throw .wrongKind("a string") }
        return text
    }

    package func flag() throws(ArgumentError) -> Bool {
        guard case .bool(let flag) = self else { throw .wrongKind("true or false") }
        return flag
    }

    /// The hexadecimal digits after `0x`.
    private func digits() throws(ArgumentError) -> Substring {
        let text = try text()
        guard !text.isEmpty else { throw ArgumentError("empty hex string") }
        guard text.hasPrefix("0x") || text.hasPrefix("0X") else { throw ArgumentError("hex string without 0x prefix") }
        let digits = text.dropFirst(2)
        guard digits.utf8.allSatisfy(Self.isHexDigit) else { throw ArgumentError("invalid hex string") }
        return digits
    }

    private static func isHexDigit(_ unit: UInt8) -> Bool {
        switch unit {
        case 0x30...0x39, 0x41...0x46, 0x61...0x66: true
        default: false
        }
    }

    /// Any number of bytes: `0x` and two hexadecimal digits for each.
    package func bytes() throws(ArgumentError) -> [UInt8] {
        if let text = string, text.hasPrefix("0x"), let bytes = [UInt8](hex: text) { return bytes }
        guard let bytes = [UInt8](hex: try digits()) else { throw ArgumentError("hex string of odd length") }
        return bytes
    }

    /// - Parameter name: go-ethereum's name of the type, for the error.
    package func fixedBytes<Value: FixedBytes>(_ name: String) throws(ArgumentError) -> Value {
        // A fast path: unlike `Value(hex:)`, it is specialized for each type.
        if var text: String = string, text.utf8.starts(with: "0x".utf8),
            let bytes: [UInt8] = text.withUTF8(Hex.decode), let value: Value = Value(bytes)
        {
            return value
        }
        let digits = try digits()
        guard digits.utf8.count == 2 * Value.byteCount, let value = Value(hex: digits) else {
            throw ArgumentError("hex string has length \(digits.utf8.count), want \(2 * Value.byteCount) for \(name)")
        }
        return value
    }

    package func bigQuantity() throws(ArgumentError) -> UInt256 {
        let digits = try digits()
        guard !digits.isEmpty else { throw ArgumentError("hex string \"0x\"") }
        guard digits == "0" || !digits.hasPrefix("0") else {
            throw ArgumentError("hex number with leading zero digits")
        }
        guard let value = UInt256("0x" + digits) else { throw ArgumentError("hex number > 256 bits") }
        return value
    }

    package func quantity() throws(ArgumentError) -> UInt64 {
        guard let value = try bigQuantity().uint64 else { throw ArgumentError("hex number > 64 bits") }
        return value
    }

    /// Like `bigQuantity`, but also accepts the forms that client libraries send: leading zeros, as ethers' `toBeHex` writes them,
    /// a JSON number, and decimal digits in a string.
    package func looseBigQuantity() throws(ArgumentError) -> UInt256 {
        switch self {
        case .number(let text), .string(let text):
            guard text.hasPrefix("0x") || text.hasPrefix("0X") else {
                guard let value = UInt256(text) else { throw .wrongKind("a number") }
                return value
            }
            let digits: Substring = try digits()
            guard !digits.isEmpty else { throw ArgumentError("hex string \"0x\"") }
            guard let value = UInt256("0x" + digits) else { throw ArgumentError("hex number > 256 bits") }
            return value
        case .object, .array, .bool, .null: throw .wrongKind("a number")
        }
    }

    /// Like `looseBigQuantity`, for a number of at most 64 bits.
    package func looseQuantity() throws(ArgumentError) -> UInt64 {
        guard let value = try looseBigQuantity().uint64 else {
            throw string?.hasPrefix("0x") == true ? ArgumentError("hex number > 64 bits") : .wrongKind("a number")
        }
        return value
    }

    func doubles() throws(ArgumentError) -> [Double] {
        guard case .array(let elements) = self else { throw .wrongKind("an array of numbers") }
        var numbers: [Double] = []
        for element in elements {
            guard case .number(let text) = element, let number = Double(text), number.isFinite else {
                throw .wrongKind("an array of numbers")
            }
            numbers.append(number)
        }
        return numbers
    }
}
