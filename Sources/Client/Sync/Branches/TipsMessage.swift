import StarlingBlocks
package import StarlingDevP2P
package import StarlingRLP

/// The only message of `st.tips/1`: the last blocks of the sender's recent branches.
package struct TipsMessage: CapabilityMessage {
    package static let reservedIDs: UInt8 = 1
    static let maxTips: Int = 16

    let tips: [BlockID]

    package static func traceName(of id: UInt8) -> String? { "Tips" }

    package var id: UInt8 { 0 }
    package var uploadClass: UploadClass { .control }

    init(_ tips: [BlockID]) { self.tips = tips }

    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        var reader = RLPReader(payload)
        do { tips = try reader.readList(limit: Self.maxTips) } catch { throw WireError(error) }
    }

    package func encode(into writer: inout RLPWriter) { writer.write(list: tips) }
}
