extension RLPReader {
    /// Creates a reader of a message's first item. If bytes follow it, the item is copied, so that slices of it don't keep that
    /// padding in memory.
    package init(ignoringPadding payload: ArraySlice<UInt8>) {
        var reader = RLPReader(payload)
        if let item = try? reader.readRaw(), !reader.isAtEnd {
            self.init(Array(item))
        } else {
            self.init(payload)
        }
    }
}
