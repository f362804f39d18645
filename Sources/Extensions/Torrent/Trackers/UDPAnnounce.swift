import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives

/// One announce to a UDP tracker (BEP 15): a connect request to its addresses, and then the announce to the first one
/// that responds.
struct UDPAnnounce: Sendable {
    enum Step {
        case connected
        case ended(AnnounceResult)
    }

    private enum Action: UInt32 {
        case connect = 0
        case announce = 1
        case error = 3
    }

    private static let protocolID: UInt64 = 0x417_2710_1980

    let transaction: UInt32
    private let body: [UInt8]
    private var endpoints: [Endpoint]
    private var connectionID: UInt64?
    /// The waits after the remaining transmissions. Their sum is within the minute for which a connection ID is valid.
    private var timeouts: ArraySlice<Duration> = UDPAnnounce.schedule
    private static let schedule: ArraySlice<Duration> = [.seconds(5), .seconds(10), .seconds(15)]

    init(body: [UInt8], addresses: [IPAddress], port: UInt16, transaction: UInt32) {
        self.body = body
        self.transaction = transaction
        let chosen = Array(addresses.filter(\.isV4).prefix(2)) + addresses.filter { !$0.isV4 }.prefix(2)
        endpoints = chosen.map { Endpoint(ip: $0, port: port) }
    }

    static func transaction(of response: [UInt8]) -> UInt32? {
        response.count >= 8 ? UInt32(bigEndianBytes: response[4..<8]) : nil
    }

    /// Sends the current request, and returns how long to wait for its response; nil after the last attempt.
    mutating func transmit(_ effects: inout [SocketEffect]) -> Duration? {
        guard let timeout = timeouts.popFirst() else { return nil }
        var bytes = (connectionID ?? Self.protocolID).wireBytes
        bytes += (connectionID == nil ? Action.connect : .announce).rawValue.wireBytes + transaction.wireBytes
        if connectionID != nil { bytes += body }
        // A tracker lists the peers of the request's address family, and most peers have IPv4. So IPv6 is the fallback.
        let prefersV4 = timeout == Self.schedule.first && endpoints.contains(where: \.ip.isV4)
        effects += endpoints.filter { $0.ip.isV4 || !prefersV4 }.map { .sendDatagram(bytes, to: $0) }
        return timeout
    }

    /// Handles a datagram with this transaction ID. Returns nil if it isn't the expected response.
    mutating func receive(_ bytes: [UInt8], from sender: Endpoint) -> Step? {
        guard endpoints.contains(sender) else { return nil }
        switch Action(rawValue: UInt32(bigEndianBytes: bytes.prefix(4))) {
        case .connect where connectionID == nil && bytes.count >= 16:
            connectionID = UInt64(bigEndianBytes: bytes[8..<16])
            endpoints = [sender]
            timeouts = Self.schedule
            return .connected
        case .announce where connectionID != nil && bytes.count >= 20:
            let list = Bencode.bytes(Array(bytes[20...]))
            let peers = PeerExchange.endpoints(v4: sender.ip.isV4 ? list : nil, v6: sender.ip.isV4 ? nil : list)
            let interval = UInt32(bigEndianBytes: bytes[8..<12])
            return .ended(.peers(peers, interval: Int64(interval), minInterval: 0, source: sender.ip))
        case .error: return .ended(.failure(quoted(String(decoding: bytes.dropFirst(8), as: UTF8.self))))
        case .connect, .announce, nil: return nil
        }
    }
}
