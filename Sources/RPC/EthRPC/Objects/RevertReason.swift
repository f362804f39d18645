package import StarlingJSONRPC
import StarlingPrimitives

/// Decodes a revert reason, which is ABI-encoded as `Error(string)` or `Panic(uint256)`.
package enum RevertReason {
    /// Solidity's panic codes, with go-ethereum's descriptions.
    private static let panics: [UInt64: String] = [
        0x00: "generic panic", 0x01: "assert(false)", 0x11: "arithmetic underflow or overflow",
        0x12: "division or modulo by zero", 0x21: "enum overflow",
        0x22: "invalid encoded storage byte array accessed",
        0x31: "out-of-bounds array access; popping on an empty array",
        0x32: "out-of-bounds access of an array or bytesN", 0x41: "out of memory", 0x51: "uninitialized function",
    ]

    /// Returns the reason in revert data; nil if there is none, or if it is a custom error.
    package static func text(in output: [UInt8]) -> String? {
        guard output.count >= 36, let first = UInt256(bigEndian: output[4..<36]) else { return nil }
        switch output[..<4] {
        case [0x08, 0xc3, 0x79, 0xa0]:
            // `Error(string)`: after the selector come the offset (assumed to be 32), the length, and the text.
            guard output.count >= 68, let length = UInt256(bigEndian: output[36..<68])?.uint64,
                length <= output.count - 68
            else { return nil }
            return String(validating: output[68..<68 + Int(length)], as: UTF8.self)
        case [0x4e, 0x48, 0x7b, 0x71]:
            // `Panic(uint256)`.
            return first.uint64.flatMap { panics[$0] } ?? "unknown panic code: \(first.hexQuantity)"
        default: return nil
        }
    }
}

extension RPCError {
    /// The error for a reverted call. Client libraries look for code 3, and decode the data.
    package static func reverted(_ output: [UInt8], note: String = "") -> RPCError {
        var error = RPCError(code: 3, message: "execution reverted")
        if let reason = RevertReason.text(in: output) { error.message += ": \(reason)" }
        error.message += note
        error.data = output
        return error
    }
}
