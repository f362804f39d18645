import Synchronization

/// A cache for the results of pure functions, shared by the nodes of a simulation. With it, each signature is verified
/// once, and each block is in memory once. It doesn't change any node's behaviour.
///
/// It keeps two generations of up to `capacity` results each, and evicts the older one when the newer one is full.
package final class SharedResults: Sendable {
    /// The active cache. It is bound for one call on one thread, so nodes with real sockets in the same process never
    /// use it.
    package static let current = TaskLocal<SharedResults?>(wrappedValue: nil)

    private struct Key: Hashable {
        let type: ObjectIdentifier
        let input: [UInt8]

        func hash(into hasher: inout Hasher) { input.withUnsafeBytes { hasher.combine(bytes: $0) } }
    }

    private final class Box<Value: Sendable>: Sendable {
        let value: Value

        init(_ value: Value) { self.value = value }
    }

    private typealias Generation = [Key: any AnyObject & Sendable]

    private let capacity: Int
    private let known = Mutex<(young: Generation, old: Generation)>(([:], [:]))

    private let signatures = Atomic(0)

    package init(capacity: Int = 1 << 15) { self.capacity = capacity }

    /// The number of public key recoveries requested, including cache hits. A real node would compute each of them.
    package var recoveries: Int { signatures.load(ordering: .relaxed) }

    package func countRecovery() { signatures.add(1, ordering: .relaxed) }

    /// Returns the cached result for this input, or else calls `compute`. Errors aren't cached.
    ///
    /// - Parameter input: everything that the result depends on. The cache key is the input and the result type, so
    ///   only one function may use each result type.
    package func result<Value: Sendable, E>(for input: [UInt8], _ compute: () throws(E) -> Value) throws(E) -> Value {
        let key = Key(type: ObjectIdentifier(Value.self), input: input)
        if let box = known.withLock({ $0.young[key] ?? $0.old[key] }) {
            return unsafeDowncast(box, to: Box<Value>.self).value
        }
        let box = Box(try compute())
        known.withLock { known in
            if known.young.count >= capacity { known = ([:], known.young) }
            known.young[key] = box
        }
        return box.value
    }
}
