/// An entry of an inverted index: a term occurs at a position in the chain.
struct Posting: Comparable, Sendable {
    /// The highest offset within a block. All logs from this index on share it.
    static let maxOffset: Int = 0xffff
    static let lowest: Posting = Posting(term: 0, position: 0)
    static let highest: Posting = Posting(term: .max, position: .max)

    var term: UInt64
    /// The block number, followed by 16 bits for the offset within the block.
    var position: UInt64

    static func position(block: UInt64, offset: Int = 0) -> UInt64 { block << 16 | UInt64(min(offset, maxOffset)) }

    static func block(at position: UInt64) -> UInt64 { position >> 16 }

    /// Returns a 48-bit term: three bits for the field, then a hash of the value. Stored indexes depend on this function.
    ///
    /// The hash needn't be cryptographic, because readers check each match against the record that it points to.
    ///
    /// - Parameter value: a multiple of four bytes.
    static func term(field: Int, _ value: UnsafeRawBufferPointer) -> UInt64 {
        var hash: UInt64 = 0x243f_6a88_85a3_08d3
        for index in 0..<value.count / 4 {
            let word = UInt32(littleEndian: value.loadUnaligned(fromByteOffset: 4 * index, as: UInt32.self))
            let product = (hash ^ UInt64(word)).multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
            hash = product.high ^ product.low
        }
        return UInt64(field) << 45 | hash >> 19
    }

    static func < (left: Posting, right: Posting) -> Bool {
        left.term == right.term ? left.position < right.position : left.term < right.term
    }
}

/// The encoding of ascending postings as LEB128 numbers.
///
/// An even number is twice the distance to the previous position of the same term. An odd number is twice the distance to the
/// previous term, plus one, and is followed by the position.
enum PostingPage {
    static let capacity: Int = 256
    private static let maxBytesPerPosting: Int = 20

    static func encode(_ postings: ArraySlice<Posting>) -> [UInt8] {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: maxBytesPerPosting * postings.count) { bytes in
            var count = 0
            func append(_ number: UInt64) {
                var rest = number
                repeat {
                    bytes[count] = UInt8(truncatingIfNeeded: rest) | (rest < 0x80 ? 0 : 0x80)
                    count += 1
                    rest >>= 7
                } while rest > 0
            }
            var previous = Posting.lowest
            for posting in postings {
                if posting.term == previous.term {
                    append((posting.position - previous.position) << 1)
                } else {
                    append((posting.term - previous.term) << 1 | 1)
                    append(posting.position)
                }
                previous = posting
            }
            return Array(bytes[..<count])
        }
    }

    /// Calls `body` with each posting until it returns false.
    ///
    /// - Returns: false if the page is truncated.
    @inline(__always)
    static func decode(_ page: UnsafeRawBufferPointer, _ body: (Posting) -> Bool) -> Bool {
        var index = 0
        var posting = Posting.lowest
        while index < page.count {
            guard let step = number(in: page, at: &index) else { return false }
            if step & 1 == 0 {
                posting.position &+= step >> 1
            } else {
                guard let position = number(in: page, at: &index) else { return false }
                posting = Posting(term: posting.term &+ step >> 1, position: position)
            }
            guard body(posting) else { break }
        }
        return true
    }

    @inline(__always)
    private static func number(in page: UnsafeRawBufferPointer, at index: inout Int) -> UInt64? {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while index < page.count {
            let byte = page[index]
            index += 1
            value |= UInt64(byte & 0x7f) &<< shift
            if byte < 0x80 { return value }
            shift += 7
        }
        return nil
    }
}
