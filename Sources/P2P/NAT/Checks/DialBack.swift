import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

/// Serves dial-back requests from nodes that test whether they are reachable.
///
///     TALKREQ   [tcp port]
///     TALKRESP  [ip, whether it dials]
///
/// The requester can't choose the address: it is that of its discv5 session, which the handshake has verified.
struct DialBack: Sendable {
    private var subnets = KeyedRateLimiter<Subnet>(burst: 4, perSecond: 1.0 / 30)
    private var all: TokenBucket

    init(now: Instant) { all = TokenBucket(burst: 32, perSecond: 1, now: now) }

    static func request(port: UInt16) -> [UInt8] { [port].rlp }

    /// - Returns: the response, which is empty for a malformed request, and the endpoint to dial.
    mutating func answer(_ request: [UInt8], from ip: IPAddress, now: Instant) -> (response: [UInt8], dial: Endpoint?) {
        var reader = RLPReader(request)
        guard var list = try? reader.readList(), let port = try? list.read(UInt16.self) else { return ([], nil) }
        let dials =
            RelayRules.mayName(ip, port: port, from: ip) && subnets.take(of: Subnet(ip), now: now) && all.take(now: now)
        var writer = RLPWriter()
        writer.list { list in
            list.write(ip.bytes)
            list.write(dials)
        }
        return (writer.bytes, dials ? Endpoint(ip: ip, port: port) : nil)
    }

    /// The address that the responder says it will dial; nil if it won't dial.
    static func reportedIP(in response: [UInt8]) -> IPAddress? {
        var reader = RLPReader(response)
        guard var list = try? reader.readList(), let ip = try? list.readAddress(), (try? list.read(Bool.self)) == true
        else { return nil }
        return ip
    }
}
