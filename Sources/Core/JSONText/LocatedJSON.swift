/// A parsed value with its position in the source text, for error messages.
///
/// Positions are stored in a table beside the tree, so ``JSON`` values that need none don't pay for them.
package struct LocatedJSON: Sendable {
    /// A row of the table, which has one row per value in document order.
    struct Position {
        let keyOffset: Int
        let offset: Int
        /// The index of the first row after the value's descendants.
        var nextSibling: Int = 0
    }

    package let value: JSON
    private let positions: [Position]
    private let index: Int

    init(_ value: JSON, positions: [Position], index: Int = 0) {
        self.value = value
        self.positions = positions
        self.index = index
    }

    /// The byte offset of the value.
    package var offset: Int { positions[index].offset }

    /// The byte offset of the value's key, or of the value if it isn't a member of an object.
    package var keyOffset: Int { positions[index].keyOffset }

    /// The elements of an array, or nil for other values.
    package var elements: [LocatedJSON]? {
        value.array.map { zip($0, childIndices).map { LocatedJSON($0, positions: positions, index: $1) } }
    }

    /// Transforms the members of an object in document order. Returns nil for other values.
    package func mapMembers<Element>(_ transform: (_ name: String, _ value: LocatedJSON) -> Element) -> [Element]? {
        guard case .object(let members) = value else { return nil }
        var result: [Element] = []
        result.reserveCapacity(members.count)
        for (member, index) in zip(members, childIndices) {
            result.append(transform(member.name, LocatedJSON(member.value, positions: positions, index: index)))
        }
        return result
    }

    /// Returns the value of the first member whose name matches, or nil if there is none or this isn't an object.
    package func member(where matches: (_ name: String) -> Bool) -> LocatedJSON? {
        guard case .object(let members) = value else { return nil }
        for (member, index) in zip(members, childIndices) where matches(member.name) {
            return LocatedJSON(member.value, positions: positions, index: index)
        }
        return nil
    }

    private var childIndices: ChildIndices {
        ChildIndices(positions: positions, index: index + 1, end: positions[index].nextSibling)
    }

    private struct ChildIndices: Sequence, IteratorProtocol {
        let positions: [Position]
        var index: Int
        let end: Int

        mutating func next() -> Int? {
            guard index < end else { return nil }
            defer { index = positions[index].nextSibling }
            return index
        }
    }
}
