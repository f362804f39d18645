import StarlingJSONText

/// Any text, for the parser of JSON-RPC requests and configuration files. The first byte selects the syntax and the limits.
package func fuzzJSON(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let flags = input.byte()
    let options = JSONReader.Options(
        syntax: flags & 1 == 0 ? .json : .json5, maxDepth: flags & 2 == 0 ? 64 : 4,
        maxValues: flags & 4 == 0 ? 500_000 : 16, duplicateKeys: flags & 8 == 0 ? .allowed : .rejected)
    let text = Array(input.rest)
    // The densest text is `[[[…]]]`, where two bytes become a box and an array.
    let result = try HeldMemory.bounded("JSON", wireBytes: text.count, factor: 64) {
        Result { () throws(JSONError) in try JSONReader.read(text, options: options) }
    }
    switch result {
    case .failure(let error):
        try require((0...text.count).contains(error.offset), "an error at byte \(error.offset) of \(text.count)")
    case .success(let value):
        try require(try count(value, depth: 0, options) <= options.maxValues, "more values than the limit")
        // JSON5 has numbers that JSON lacks.
        if options.syntax == .json { try checkRoundTrip(value, textBytes: text.count) }
    }
}

/// Counts a tree's values, and checks its depth and its keys.
private func count(_ value: JSON, depth: Int, _ options: JSONReader.Options) throws(BrokenProperty) -> Int {
    try require(depth < options.maxDepth, "deeper than the limit")
    var children = value.array ?? []
    if case .object(let members) = value {
        let isUnique = Set(members.map(\.name)).count == members.count
        try require(isUnique || options.duplicateKeys == .allowed, "a duplicate key is accepted")
        children = members.map(\.value)
    }
    var total = 1
    for child in children { total += try count(child, depth: depth + 1, options) }
    return total
}

private func checkRoundTrip(_ value: JSON, textBytes: Int) throws(BrokenProperty) {
    let encoded = value.encoded
    // `\b` and `\f` are written with six bytes.
    try require(encoded.count <= 3 * textBytes, "\(textBytes) bytes are written as \(encoded.count)")
    var ascii: [UInt8] = []
    value.write(to: &ascii, asciiOnly: true)
    try require(ascii.allSatisfy { $0 < 0x80 }, "the ASCII form isn't ASCII")
    for text in [encoded, ascii] {
        // Bytes are compared, because strings are equal if they are canonically equivalent.
        try require((try? JSONReader.read(text))?.encoded == encoded, "the value changes in a round trip")
    }
}

extension Seeds {
    @Sendable static func json() -> [[UInt8]] {
        let texts: [(UInt8, String)] = [
            (0, #"[{"jsonrpc":"2.0","id":1,"method":"eth_call","params":[{"to":"0x01"},"latest",null,true,false]}]"#),
            (0, #" {"a":-0.5e+10,"a":[0,1E3,{}],"\u00e9\ud83d\ude00\b\f\n\/":"é😀\"\\"} "#),
            (0, String(repeating: "[", count: 64) + String(repeating: "]", count: 64)),
            (0, "\"a" + String(repeating: "\u{301}\u{316}", count: 15) + #"\u0301""#),
            (1, "// comment\n{a: 'b\\x41\\\n', /* c */ $d: [0x1f, .5, +Infinity, NaN,],}"),
            (2, "[[[[1]]]]"), (4, "[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15]"), (8, #"{"a":1,"b":2,"a":3}"#),
        ]
        return texts.map { [$0.0] + $0.1.utf8 }
    }
}
