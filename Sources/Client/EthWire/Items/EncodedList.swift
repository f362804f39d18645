package import StarlingDevP2P
package import StarlingRLP

/// A list whose items are still encoded: they are counted and known to be complete RLP items, but not decoded.
///
/// It is a slice of the received message, and keeps all of it in memory.
package struct EncodedList<Element: WireItem>: Hashable, Sendable {
    /// The concatenated items, without the list header.
    package let payload: ArraySlice<UInt8>
    /// The number of items.
    package let count: Int

    /// Encodes these elements.
    package init(_ elements: some Collection<Element>) {
        var writer = RLPWriter()
        for element in elements { element.encode(to: &writer) }
        payload = writer.bytes[...]
        count = elements.count
    }

    /// The list of items that are already encoded, for instance as stored.
    package init(encoded items: some Collection<some Collection<UInt8>>) {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(items.reduce(0) { $0 + $1.count })
        for item in items { bytes.append(contentsOf: item) }
        payload = bytes[...]
        count = items.count
    }

    /// The list of `count` items that are already encoded and concatenated.
    package init(payload: [UInt8], count: Int) { (self.payload, self.count) = (payload[...], count) }

    /// Reads a list of at most `limit` items.
    ///
    /// - Throws: `tooMany`, before any item is decoded.
    package init(from reader: inout RLPReader, limit: Int) throws(RLPError) {
        let list = try reader.readList()
        count = try list.countItems(limit: limit)
        payload = list.remaining
    }

    /// Whether the list has no items.
    package var isEmpty: Bool { count == 0 }

    /// Decodes all elements.
    ///
    /// - Throws: `limitExceeded` for an item too large to be decoded, else `malformed`.
    package func decoded() throws(WireError) -> [Element] {
        try items().map { (item) throws(WireError) in try decode(item) }
    }

    /// Decodes one of `items`.
    ///
    /// - Throws: as `decoded`.
    package func decode(_ item: ArraySlice<UInt8>) throws(WireError) -> Element {
        do {
            return try Element(checking: item)
        } catch {
            throw WireError(error)
        }
    }

    /// The encoded items, as slices of `payload`.
    package func items() -> [ArraySlice<UInt8>] { RLPReader.items(in: payload, count: count) }
}

extension EncodedList: RLPEncodable {
    package func encode(to writer: inout RLPWriter) {
        writer.write(listOf: payload)
    }
}

extension RLPReader {
    /// Splits a concatenation of `count` items.
    static func items(in payload: ArraySlice<UInt8>, count: Int) -> [ArraySlice<UInt8>] {
        var reader = RLPReader(payload)
        var items: [ArraySlice<UInt8>] = []
        items.reserveCapacity(count)
        while let item = try? reader.readRaw() { items.append(item) }
        return items
    }

    /// Counts the remaining items, and throws `tooMany` at the first one beyond the limit.
    func countItems(limit: Int) throws(RLPError) -> Int {
        var copy = self
        var count = 0
        while !copy.isAtEnd {
            guard count < limit else { throw .tooMany(limit: limit) }
            try copy.skip()
            count += 1
        }
        return count
    }
}
