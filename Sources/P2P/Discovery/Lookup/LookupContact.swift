package import StarlingNodeRecord
package import StarlingPrimitives

/// A position in a Kademlia key space.
package protocol LookupKey: Hashable, Sendable {
    /// Whether `left` has a smaller XOR distance to this key than `right`.
    func isNearer(_ left: Self, than right: Self) -> Bool
}

/// A node that an `IterativeLookup` can query.
package protocol LookupContact: Sendable {
    associatedtype Key: LookupKey

    var id: Key { get }
}

extension NodeID: LookupKey {}

extension NodeContact: LookupContact {}

/// A lookup in discv4 or discv5.
package typealias Lookup = IterativeLookup<NodeContact>
