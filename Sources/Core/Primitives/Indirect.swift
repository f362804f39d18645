/// Stores a value on the heap, with copy-on-write: the equivalent of an `indirect` enum case for a property.
///
/// Use it for large structs. Copying or moving the enclosing type then handles one pointer instead of every field, which saves
/// both run time and generated code.
@propertyWrapper @usableFromInline
package struct Indirect<Value> {
    @usableFromInline
    final class Storage {
        // Changed only through a unique reference, so the enclosing struct's static exclusivity check covers it.
        @usableFromInline @exclusivity(unchecked) var value: Value

        @inlinable init(_ value: Value) { self.value = value }
    }

    @usableFromInline var storage: Storage

    @inlinable package init(wrappedValue: Value) { storage = Storage(wrappedValue) }

    @inlinable package var wrappedValue: Value {
        _read { yield storage.value }
        _modify {
            if !isKnownUniquelyReferenced(&storage) { copyStorage() }
            yield &storage.value
        }
    }

    @inlinable @inline(never)
    mutating func copyStorage() { storage = Storage(storage.value) }
}

// Shared storage is never changed.
extension Indirect: @unchecked Sendable where Value: Sendable {}

extension Indirect: Equatable where Value: Equatable {
    @inlinable package static func == (left: Self, right: Self) -> Bool { left.wrappedValue == right.wrappedValue }
}

extension Indirect: Hashable where Value: Hashable {
    @inlinable package func hash(into hasher: inout Hasher) { hasher.combine(wrappedValue) }
}
