import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP

/// A transaction or block that a trace follows.
///
/// It searches a payload's RLP structure, so it also finds the subject in the messages of custom capabilities.
enum TraceSubject: Sendable {
    /// Matches the hash, its first 16 bytes (a gossip ID), and the transaction or header that has it.
    case hash(Hash32)
    /// Matches a header with this number, and an announcement `[hash, number]`.
    case block(UInt64)

    private static let maxDepth: Int = 8
    /// The size of a header's logs bloom, which excludes most lists without decoding them.
    private static let minHeaderBytes: Int = 256

    /// - Complexity: hashes the payload at most once for each level of nesting.
    func occurs(in payload: [UInt8]) -> Bool { occurs(in: RLPReader(payload), depth: 0) }

    private func occurs(in items: RLPReader, depth: Int) -> Bool {
        var items: RLPReader = items
        while depth <= Self.maxDepth, let item = try? items.readRaw() {
            var reader: RLPReader = RLPReader(item)
            if reader.nextIsList == true {
                guard let list = try? reader.readList() else { return false }
                if matches(list: item, list) || occurs(in: list, depth: depth + 1) { return true }
            } else if let bytes = try? reader.readBytes() {
                if matches(bytes) { return true }
                guard let embedded = RLPOutline.embeddedList(in: bytes) else { continue }
                if occurs(in: RLPReader(embedded.list), depth: depth + 1) { return true }
            }
        }
        return false
    }

    private func matches(_ bytes: ArraySlice<UInt8>) -> Bool {
        guard case .hash(let hash) = self else { return false }
        if bytes.count == 16 || bytes.count == 32 { return hash.bytes.starts(with: bytes) }
        return bytes.count > 32 && Keccak256.hash(bytes) == hash
    }

    private func matches(list encoded: ArraySlice<UInt8>, _ items: RLPReader) -> Bool {
        let header: Header? = encoded.count > Self.minHeaderBytes ? try? Header(rlp: encoded) : nil
        switch self {
        case .hash(let hash): return header.map { $0.hash == hash } ?? (encoded.count > 32 && matches(encoded))
        case .block(let number):
            if let header { return header.number == number }
            var items: RLPReader = items
            return (try? items.read(Hash32.self)) != nil && (try? items.read(UInt64.self)) == number && items.isAtEnd
        }
    }
}
