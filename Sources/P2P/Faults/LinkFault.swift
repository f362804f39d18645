package import SansIO

/// What happens to the packets that one node sends to another. Times are in seconds.
package struct LinkFault: Codable, Hashable, Sendable {
    /// Whether nothing arrives.
    package var isCut: Bool
    package var delay: Double
    /// Each packet's delay differs from `delay` by up to this much, uniformly.
    package var jitter: Double
    /// The share of lost packets, 0 ... 1.
    package var loss: Double
    /// Bytes per second; nil for no limit.
    package var bandwidth: Double?

    package static let sound = LinkFault()
    /// The delays and jitters that users may ask for.
    package static let delays = 0.0...60
    /// The bandwidths that users may ask for.
    package static let bandwidths = 100...1e12

    package init(
        isCut: Bool = false, delay: Double = 0, jitter: Double = 0, loss: Double = 0, bandwidth: Double? = nil
    ) {
        (self.isCut, self.delay, self.jitter, self.loss, self.bandwidth) = (isCut, delay, jitter, loss, bandwidth)
    }

    /// Both faults on one link: delays add up, and the worse loss and bandwidth count.
    package func adding(_ other: LinkFault) -> LinkFault {
        LinkFault(
            isCut: isCut || other.isCut, delay: delay + other.delay, jitter: jitter + other.jitter,
            loss: max(loss, other.loss), bandwidth: [bandwidth, other.bandwidth].compactMap(\.self).min())
    }

    /// The delay of one packet.
    package func drawDelay(using random: inout NodeRandom) -> Duration {
        guard jitter > 0 else { return delay > 0 ? .seconds(delay) : .zero }
        return .seconds(max(0, delay + .random(in: -jitter...jitter, using: &random)))
    }
}

extension NodeRandom {
    /// Whether something with this probability happens. Nothing is drawn for what is impossible.
    package mutating func chance(_ share: Double) -> Bool {
        share > 0 && Double(next() >> 11) * 0x1p-53 < share
    }
}
