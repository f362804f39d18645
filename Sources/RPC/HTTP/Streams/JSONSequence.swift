/// Splits a byte stream into consecutive JSON values, as IPC clients send them.
///
/// It only tracks brackets and strings, and leaves validation to the parser.
package struct JSONSequence {
    package enum Fault: Error {
        /// A top-level value isn't an object or an array, so the rest of the stream can't be split.
        case noValue
        case tooLarge
    }

    let maxBytes: Int
    private var bytes: [UInt8] = []
    /// The index in `bytes` at which the incomplete value starts, and the index of the next byte to scan.
    private var (start, offset) = (0, 0)
    private var depth = 0
    private var isInString = false
    private var isEscaped = false

    package init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// The size of the buffered input that hasn't been returned yet, in bytes.
    package var heldBytes: Int { bytes.count - start }

    package mutating func append(_ more: some Sequence<UInt8>) {
        bytes.removeFirst(start)
        (start, offset) = (0, offset - start)
        bytes.append(contentsOf: more)
    }

    /// - Returns: the text of the next value; nil if it isn't complete.
    package mutating func next() throws(Fault) -> [UInt8]? {
        while offset < bytes.count {
            let byte = bytes[offset]
            offset += 1
            switch byte {
            case _ where isEscaped: isEscaped = false
            case UInt8(ascii: "\\") where isInString: isEscaped = true
            case UInt8(ascii: "\"") where depth > 0: isInString.toggle()
            case _ where isInString: break
            case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
            case UInt8(ascii: "}") where depth > 0, UInt8(ascii: "]") where depth > 0:
                depth -= 1
                if depth == 0 { return try takeValue() }
            case UInt8(ascii: " ") where depth == 0, 0x09 where depth == 0, 0x0a where depth == 0,
                0x0d where depth == 0:
                start = offset
            default: guard depth > 0 else { throw .noValue }
            }
        }
        guard heldBytes <= maxBytes else { throw .tooLarge }
        return nil
    }

    private mutating func takeValue() throws(Fault) -> [UInt8] {
        guard offset - start <= maxBytes else { throw .tooLarge }
        defer { start = offset }
        return Array(bytes[start..<offset])
    }
}
