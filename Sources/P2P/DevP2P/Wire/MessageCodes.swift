import StarlingRLPx

/// The message codes of the shared capabilities on one connection (rlpx.md, "Message ID-based Multiplexing").
///
/// The base protocol has the codes below 16. Then follow the shared capabilities in the order of their names, each with
/// as many codes as it reserves. Of each name, the highest version that both sides support is used.
struct MessageCodes: Sendable {
    /// The codes of one shared capability.
    struct Range: Sendable, Equatable {
        /// The capability's index in the node's list.
        let capability: Int
        let start: UInt64
        let count: UInt64
        let limits: IngressLimits
    }

    /// In ascending order of codes. Never empty on a ready connection.
    let ranges: [Range]

    init(local: [CapabilityDescriptor], remote: [CapabilityName]) {
        let announced = Set(remote)
        // Versions of one name are adjacent, the highest last.
        let common = local.indices.filter { announced.contains(local[$0].name) }
            .sorted { (local[$0].name, $0) < (local[$1].name, $1) }
        var chosen: [Int] = []
        for index in common {
            if let last = chosen.last, local[last].name.hasSameName(as: local[index].name) { chosen.removeLast() }
            chosen.append(index)
        }
        var start = BaseMessage.codeCount
        var ranges: [Range] = []
        for index in chosen {
            let count = UInt64(local[index].messageCount)
            ranges.append(Range(capability: index, start: start, count: count, limits: local[index].limits))
            start += count
        }
        self.ranges = ranges
    }

    /// The maximum size of a frame's content, code and payload, that the limits of the shared capabilities allow.
    var maxContentBytes: Int {
        let largest = ranges.map { Snappy.maxCompressedCount($0.limits.maxMessageBytes) }.max() ?? 0
        // The RLP encoding of a message code takes at most 9 bytes.
        return min(FrameCodec.largestContentBytes, max(Hello.maxBytes, largest) + 9)
    }

    /// Returns the position in `ranges` and the id within the capability for a code; nil outside all ranges.
    func resolve(_ code: UInt64) -> (place: Int, id: UInt8)? {
        for place in ranges.indices {
            let range = ranges[place]
            guard code >= range.start else { return nil }
            if code - range.start < range.count { return (place, UInt8(truncatingIfNeeded: code - range.start)) }
        }
        return nil
    }

    /// Returns the code of a capability's message; nil if the peer doesn't share the capability.
    func code(capability: Int, id: UInt8) -> UInt64? {
        guard let range = ranges.first(where: { $0.capability == capability }) else { return nil }
        precondition(UInt64(id) < range.count, "a capability reserves all ids that it uses")
        return range.start + UInt64(id)
    }
}

extension CapabilityName {
    fileprivate func hasSameName(as other: CapabilityName) -> Bool { name.utf8.elementsEqual(other.name.utf8) }
}
