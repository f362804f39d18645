/// A class of internet connection: the bandwidth of a node's access link, and how common that class is.
public struct AccessLine: Hashable, Sendable {
    /// The upload bandwidth, in bytes per second.
    public var upload: Double
    /// The download bandwidth, in bytes per second.
    public var download: Double
    /// The relative frequency of this class: its share of the nodes is its weight divided by the sum of all weights.
    public var weight: Int

    public init(upload: Double, download: Double, weight: Int = 1) {
        self.upload = upload
        self.download = download
        self.weight = weight
    }

    /// The classes for `RegionTable.world`: 80% of nodes have 50 Mbit/s in both directions, and 20% have 1,024 Mbit/s
    /// (github.com/libp2p/test-plans, gossipsub-interop/network_graph.py).
    public static let world = [
        AccessLine(upload: 128_000_000, download: 128_000_000, weight: 20),
        AccessLine(upload: 6_250_000, download: 6_250_000, weight: 80),
    ]

    /// Picks one of `lines` by weight, using the random `number`. At least one weight must be above 0.
    static func drawn(by number: UInt64, from lines: [AccessLine]) -> AccessLine {
        var left = Int(number % UInt64(max(1, lines.reduce(0) { $0 + $1.weight })))
        for line in lines {
            left -= line.weight
            if left < 0 { return line }
        }
        return lines[lines.count - 1]
    }
}
