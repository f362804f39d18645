import StarlingPrimitives

/// Code of the EVM from words: instructions by name, numbers to push, and places (`again:`), which are pushed by their name.
func assemble(_ text: String) throws -> [UInt8] {
    var code: [UInt8] = []
    var places: [String: UInt8] = [:]
    var uses: [(at: Int, place: String)] = []
    for word in text.split(whereSeparator: \.isWhitespace).map(String.init) {
        if word.hasSuffix(":") {
            places[String(word.dropLast())] = UInt8(code.count)
            code.append(0x5b)
        } else if let instruction = instructions[word] {
            code.append(instruction)
        } else if let number = UInt256(word) {
            let bytes = number.bigEndian.bytes.drop { $0 == 0 }
            code += [0x5f + UInt8(bytes.count)] + bytes
        } else {
            code += [0x60, 0]
            uses.append((code.count - 1, word))
        }
    }
    for use in uses {
        guard let place = places[use.place] else { throw BenchFailure.unexpected("the instruction \(use.place)") }
        code[use.at] = place
    }
    return code
}

private let instructions: [String: UInt8] = [
    "STOP": 0x00, "ADD": 0x01, "MUL": 0x02, "SUB": 0x03, "DIV": 0x04, "MULMOD": 0x09, "ISZERO": 0x15, "AND": 0x16,
    "XOR": 0x18, "KECCAK256": 0x20, "ADDRESS": 0x30, "CALLDATALOAD": 0x35, "CALLDATASIZE": 0x36, "CALLDATACOPY": 0x37,
    "POP": 0x50, "MLOAD": 0x51, "MSTORE": 0x52, "SLOAD": 0x54, "SSTORE": 0x55, "JUMPI": 0x57, "GAS": 0x5a,
    "DUP1": 0x80, "DUP2": 0x81, "DUP3": 0x82, "DUP4": 0x83, "SWAP1": 0x90, "CALL": 0xf1, "STATICCALL": 0xfa,
]
