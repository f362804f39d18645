import StarlingP2P

/// Peers offer the IDs of their bundles, and request those that they lack.
enum CourierMessage: CapabilityMessage {
    case offer([Hash32])
    case request([Hash32])
    case bundle(TransactionBundle)

    static let reservedIDs: UInt8 = 3

    var id: UInt8 {
        switch self {
        case .offer: 0
        case .request: 1
        case .bundle: 2
        }
    }

    func encode(into writer: inout RLPWriter) {
        switch self {
        case .offer(let ids), .request(let ids): writer.write(list: ids)
        case .bundle(let bundle): writer.list { $0.write(bundle.encoded) }
        }
    }

    init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        self = try WireError.decodeList(payload) { (list) throws(RLPError) in
            guard id == 2 else {
                var ids: [Hash32] = []
                while !list.isAtEnd, ids.count < Courier.capacity / Courier.minCost { ids.append(try list.read()) }
                return id == 0 ? .offer(ids) : .request(ids)
            }
            guard let bundle = TransactionBundle(Array(try list.readBytes())) else { throw .invalidValue }
            return .bundle(bundle)
        }
    }
}
