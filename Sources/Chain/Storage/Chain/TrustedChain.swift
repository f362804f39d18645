package import StarlingBlocks
public import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP

/// The progress of downloading headers backwards, from trusted blocks down to the local chain.
///
/// A trusted block is one that the node accepts without verifying its seal: a checkpoint, a consensus client's head, or
/// the head of most peers. With its ancestors, it forms the *trusted chain*.
package struct TrustedChain: Hashable, Sendable {
    /// A run of consecutive headers, linked by their parent hashes.
    package struct Segment: Hashable, Sendable {
        /// The highest block, whose hash authenticates all others.
        package var top: BlockID
        /// The number of the lowest header; one more than that of `top` if the local chain has the top itself.
        package var low: UInt64
        /// The hash of the block below `low`.
        package var next: Hash32
        /// Whether the local chain has the block below `low`.
        package var isJoined: Bool

        package init(top: BlockID, low: UInt64, next: Hash32, isJoined: Bool = false) {
            (self.top, self.low, self.next, self.isJoined) = (top, low, next, isJoined)
        }

        /// The numbers of its headers.
        package var numbers: Range<UInt64> { low..<max(low, top.number + 1) }
    }

    /// The segments, highest first, with gaps between them. Each new trusted block starts a segment, which grows
    /// downwards until it meets the next one or the local chain. Only the last segment can be joined.
    package var segments: [Segment] = []

    /// The segment that leads from the local chain to a trusted block; nil if none does yet.
    package var joined: Segment? { segments.last.flatMap { $0.isJoined ? $0 : nil } }

    /// The newest trusted block whose chain is known down to the local one; nil if there is none yet.
    package var head: BlockID? { joined?.top }

    /// The segment that still needs headers; nil if none does.
    package var unfinished: Segment? { segments.first.flatMap { $0.isJoined ? nil : $0 } }

    package init() {}
}

extension ChainStore {
    /// Reads the segments of the trusted chain.
    package func trustedChain() throws(StorageError) -> TrustedChain {
        var chain = TrustedChain()
        guard let bytes = try store.get(Schema.trustedKey, in: .metadata) else { return chain }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var list = try reader.readList()
            while !list.isAtEnd {
                var fields = try list.readList()
                let top = BlockID(number: try fields.read(), hash: try fields.read())
                guard top.number < .max else { throw .invalidValue }
                chain.segments.append(
                    TrustedChain.Segment(
                        top: top, low: try fields.read(), next: try fields.read(), isJoined: try fields.read()))
            }
            return chain
        } catch {
            throw .malformedRecord(.metadata, key: Schema.trustedKey, error)
        }
    }
}

extension WriteBatch {
    /// Writes the segments of the trusted chain.
    package mutating func put(_ chain: TrustedChain) {
        var writer = RLPWriter()
        writer.list { list in
            for segment in chain.segments {
                list.list { fields in
                    fields.write(segment.top.number)
                    fields.write(segment.top.hash)
                    fields.write(segment.low)
                    fields.write(segment.next)
                    fields.write(segment.isJoined)
                }
            }
        }
        put(.metadata, Schema.trustedKey, writer.bytes)
    }

    /// Adds a block of the trusted chain. Pass nil for `header` if it is already stored.
    public mutating func put(trusted hash: Hash32, number: UInt64, header: ArraySlice<UInt8>?) {
        put(.trusted, Schema.numberKey(number), hash.bytes)
        if let header { put(.headers, Schema.blockKey(number, hash), Array(header)) }
    }
}
