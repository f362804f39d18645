package import StarlingRLP

/// A message whose content this node doesn't interpret: an id and one RLP item.
package struct RawMessage: CapabilityMessage, Hashable {
    /// The maximum that a capability can have. The actual number is in its descriptor.
    package static var reservedIDs: UInt8 { .max }

    package let id: UInt8
    /// The payload: one RLP item, encoded.
    package let payload: [UInt8]

    /// - Throws: `malformed` if the payload isn't exactly one RLP item.
    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        do {
            try RLPValidator.validate(payload)
        } catch {
            throw .malformed(error)
        }
        self.id = id
        self.payload = Array(payload)
    }

    package func encode(into writer: inout RLPWriter) { writer.writeRaw(payload) }
}
