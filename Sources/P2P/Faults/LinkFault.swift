package import StarlingSansIO

/// The fault on the packets that one node sends to another. Times are in seconds.
package struct LinkFault: Codable, Hashable, Sendable {
    /// Whether all packets are dropped.
    package var isCut: Bool
    package var delay: Double
    /// Each packet's delay differs from `delay` by up to this much, uniformly.
    package var jitter: Double
    /// The share of lost packets, 0 ... 1.
    package var loss: Double
    /// Bytes per second; nil for no limit.
    package var bandwidth: Double?

    /// A link without any fault.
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

    /// Combines two faults on one link: delays and jitters add up, and the worse loss and bandwidth apply.
    package func adding(_ other: LinkFault) -> LinkFault {
        LinkFault(
            isCut: isCut || other.isCut, delay: delay + other.delay, jitter: jitter + other.jitter,
            loss: max(loss, other.loss), bandwidth: [bandwidth, other.bandwidth].compactMap(\.self).min())
    }

    /// Returns a random delay for one packet.
    package func drawDelay(using random: inout NodeRandom) -> Duration {
        guard jitter > 0 else { return delay > 0 ? .seconds(delay) : .zero }
        return .seconds(max(0, delay + .random(in: -jitter...jitter, using: &random)))
    }
}

extension NodeRandom {
    /// Returns true with the given probability. A probability of zero consumes no random number.
    package mutating func chance(_ share: Double) -> Bool {
        share > 0 && Double(next() >> 11) * 0x1p-53 < share
    }
}
