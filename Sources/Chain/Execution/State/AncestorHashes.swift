import KeyValue
import Primitives
import Storage

/// Caches the hashes that BLOCKHASH returns within one block.
struct AncestorHashes: Sendable {
    static let maxDepth: UInt64 = 256
    /// The number of consecutive hashes read at once. That costs about as much as seeking the first one.
    private static let pageSize: UInt64 = 32

    private var parent: Hash32 = .zero
    private var number: UInt64 = 0
    /// The hashes from the parent backwards, in pages. A page is empty until it is read.
    private var pages: [[Hash32]] = []

    /// Returns zero unless the block is one of the 256 before that of the context.
    mutating func hash(of wanted: UInt64, in context: BlockContext, _ reader: StateReader) throws(StorageError)
        -> Hash32
    {
        guard wanted < context.number, context.number - wanted <= Self.maxDepth else { return .zero }
        if number != context.number || parent != context.parentHash {
            parent = context.parentHash
            number = context.number
            pages = Array(repeating: [], count: Int(Self.maxDepth / Self.pageSize))
        }
        let (page, offset) = (number - 1 - wanted).quotientAndRemainder(dividingBy: Self.pageSize)
        if pages[Int(page)].isEmpty {
            let last = wanted + offset
            let numbers = last - min(last, Self.pageSize - 1)...last
            pages[Int(page)] = try reader.blockHashes(numbers, before: parent).reversed().map { $0 ?? .zero }
        }
        return pages[Int(page)][Int(offset)]
    }
}
