import StarlingRLP
import Testing

/// An RLP item of any shape, for tests that make or copy whole structures.
indirect enum RLPTree: Equatable {
    case bytes([UInt8])
    case list([RLPTree])

    /// At most `depth` lists within each other. Lengths cluster around the borders of the encoding: 0, 1, 55, 56, 255, 256.
    static func random(depth: Int, using random: inout some RandomNumberGenerator) -> RLPTree {
        if depth > 0, Bool.random(using: &random) {
            let count = [0, 1, 2, 3, 7][Int.random(in: 0..<5, using: &random)]
            return .list((0..<count).map { _ in .random(depth: depth - 1, using: &random) })
        }
        let length = [0, 1, 1, 2, 32, 55, 56, 255, 256][Int.random(in: 0..<9, using: &random)]
        return .bytes((0..<length).map { _ in UInt8.random(in: 0...255, using: &random) })
    }

    init(from reader: inout RLPReader) throws(RLPError) {
        guard reader.nextIsList == true else {
            self = .bytes(Array(try reader.readBytes()))
            return
        }
        var (list, items) = (try reader.readList(), [RLPTree]())
        while !list.isAtEnd { items.append(try RLPTree(from: &list)) }
        self = .list(items)
    }

    func write(to writer: inout RLPWriter) {
        switch self {
        case .bytes(let bytes): writer.write(bytes)
        case .list(let items): writer.list { list in for item in items { item.write(to: &list) } }
        }
    }

    /// What the validator accepts comes out the same when it is decoded and encoded again.
    static func expectCanonical(_ bytes: [UInt8]) throws {
        guard (try? RLPValidator.validate(bytes[...])) != nil else { return }
        var (reader, writer) = (RLPReader(bytes), RLPWriter())
        while !reader.isAtEnd { try RLPTree(from: &reader).write(to: &writer) }
        if writer.bytes != bytes { Issue.record("accepted, but not canonical: \(bytes)") }
    }
}
