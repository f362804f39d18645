import Synchronization

/// The results of pure functions, which the nodes of a simulation share: each signature is checked once, and each block is in memory
/// once. A node can't tell whether it is there.
///
/// It forgets old results: it has two generations of `capacity`.
package final class SharedResults: Sendable {
    /// Bound for the time of one call, on one thread. So nodes on sockets in the same process never see it.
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

    /// The number of keys that were asked for by their signatures, known or not: a real node computes each.
    package var recoveries: Int { signatures.load(ordering: .relaxed) }

    package func countRecovery() { signatures.add(1, ordering: .relaxed) }

    /// What `compute` returns, or has returned for this input. Errors aren't kept.
    ///
    /// - Parameter input: all that the result depends on. There is one function for each type of result.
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
