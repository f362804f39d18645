/// Parses a JSON-RPC quantity (`0x…`) or a decimal string.
func quantity(_ text: String?) -> UInt64? {
    guard let text else { return nil }
    return text.hasPrefix("0x") ? UInt64(text.dropFirst(2), radix: 16) : UInt64(text)
}
