import StarlingEthCrypto
import StarlingPrimitives

/// Decodes a call of `console.log`, as the `console.sol` of Hardhat and forge-std encodes it.
enum ConsoleMessage {
    /// The parameter types of each overload, by selector.
    private static let overloads: [ArraySlice<UInt8>: [String]] = {
        var lists: [[String]] = [[], ["int256"], ["bytes"], ["string", "int256"]] + (1...32).map { ["bytes\($0)"] }
        var combinations: [[String]] = [[]]
        for _ in 1...4 {
            combinations = combinations.flatMap { list in ["uint256", "string", "bool", "address"].map { list + [$0] } }
            lists += combinations
        }
        var overloads: [ArraySlice<UInt8>: [String]] = [:]
        for types in lists {
            // Older versions of the library hash `uint` and `int` instead of the canonical names.
            for names in [types, types.map { $0.hasSuffix("256") ? String($0.dropLast(3)) : $0 }] {
                overloads[Keccak256.hash("log(\(names.joined(separator: ",")))".utf8).bytes[..<4]] = types
            }
        }
        return overloads
    }()

    /// Returns the message, or the input in hexadecimal if it can't be decoded.
    static func text(of input: [UInt8]) -> String {
        let arguments = Array(input.dropFirst(4))
        let types = overloads[input.prefix(4)]
        let values = (types ?? []).enumerated().compactMap { value($1, at: 32 * $0, in: arguments) }
        guard let types, values.count == types.count else { return "undecodable call 0x\(Hex.encode(input))" }
        return types.first == "string" && types.count > 1
            ? format(values[0], values[1...]) : values.joined(separator: " ")
    }

    private static func value(_ type: String, at offset: Int, in arguments: [UInt8]) -> String? {
        guard let word = word(at: offset, in: arguments) else { return nil }
        switch type {
        case "uint256": return "\(word)"
        case "int256": return arguments[offset] < 0x80 ? "\(word)" : "-\(UInt256.zero &- word)"
        case "bool": return "\(!word.isZero)"
        case "address": return Address(lastBytesOf: word.bigEndian).checksummed
        case "string": return bytes(at: word, in: arguments).map { String(decoding: $0, as: UTF8.self) }
        case "bytes": return bytes(at: word, in: arguments).map { "0x" + Hex.encode($0) }
        default: return Int(type.dropFirst("bytes".count)).map { "0x" + Hex.encode(arguments[offset..<offset + $0]) }
        }
    }

    private static func word(at offset: Int, in arguments: [UInt8]) -> UInt256? {
        offset <= arguments.count - 32 ? UInt256(bigEndian: arguments[offset..<offset + 32]) : nil
    }

    private static func bytes(at offset: UInt256, in arguments: [UInt8]) -> ArraySlice<UInt8>? {
        guard let start = offset.uint64.map({ Int(clamping: $0) }), let count = word(at: start, in: arguments)?.uint64,
            count <= arguments.count - start - 32
        else { return nil }
        return arguments[(start + 32)...].prefix(Int(count))
    }

    /// Substitutes values for the specifiers of Node's `util.format`, and appends those that are left.
    private static func format(_ template: String, _ values: ArraySlice<String>) -> String {
        var (rest, values) = (template.utf8[...], values)
        var text: [UInt8] = []
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"), let specifier = rest.first {
                if "sdifoO".utf8.contains(specifier), let value = values.popFirst() {
                    text += value.utf8
                    rest.removeFirst()
                    continue
                }
                if specifier == byte { rest.removeFirst() }
            }
            text.append(byte)
        }
        return ([String(decoding: text, as: UTF8.self)] + values).joined(separator: " ")
    }
}
