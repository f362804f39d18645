package import StarlingRLP

/// A list of RLP items of any kind, still encoded.
///
/// It is a slice of the received message, and keeps all of it in memory.
package struct EncodedItems: Hashable, Sendable {
    /// The concatenated items, without the list header.
    package let payload: ArraySlice<UInt8>
    /// The number of items.
    package let count: Int

    /// The list of these items, each of which must be one RLP item.
    package init(_ items: some Collection<some Collection<UInt8>>) {
        payload = items.flatMap { $0 }[...]
        count = items.count
    }

    /// The list of `count` items that are already concatenated.
    package init(payload: [UInt8], count: Int) { (self.payload, self.count) = (payload[...], count) }

    /// Reads a list of at most `limit` items.
    package init(from reader: inout RLPReader, limit: Int) throws(RLPError) {
        let list = try reader.readList()
        count = try list.countItems(limit: limit)
        payload = list.remaining
    }

    /// The items, as slices of `payload`.
    package func items() -> [ArraySlice<UInt8>] { RLPReader.items(in: payload, count: count) }
}

extension EncodedItems: RLPEncodable {
    package func encode(to writer: inout RLPWriter) {
        writer.write(listOf: payload)
    }
}
