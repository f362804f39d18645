import Foundation
import StarlingEthRuntime

extension FreePorts {
    /// The ports to choose from. They are below the range that the system uses for outgoing connections, because such
    /// a connection could take the port of a node while the node is stopped.
    static let range: Range<Int> = {
        let text = (try? String(contentsOfFile: "/proc/sys/net/ipv4/ip_local_port_range", encoding: .utf8)) ?? ""
        let first = text.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) } ?? 32768
        return first > 20_000 ? 10_000..<min(first, 65_536) : 10_000..<65_536
    }()
}
