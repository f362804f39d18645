import CLibCrypto
import StarlingPrimitives
import Synchronization

/// A cache of the Keccak-256 hashes of long inputs, for a simulation in which every node hashes the same large transactions.
/// A hit compares the whole input, so the cache never changes a result.
package final class SharedHashes: Sendable {
    /// Bound for the duration of a simulation, on its thread.
    package static let current: TaskLocal<SharedHashes?> = TaskLocal(wrappedValue: nil)

    /// The length of the shortest input that is cached.
    static var minBytes: Int { 4_096 }
    /// The number of bytes at each end of an input that select its entry.
    private static let sampleBytes: Int = 256
    private static let maxBytes: Int = 128 << 20

    private struct State {
        var entries: [Int: (input: [UInt8], hash: Hash32)] = [:]
        var bytes: Int = 0
    }

    private let state: Mutex<State> = Mutex(State())

    package init() {}

    /// Returns nil outside of a simulation.
    @inline(never)
    static func hash(_ input: UnsafeRawBufferPointer) -> Hash32? { current.get()?.hash(input) }

    private func hash(_ input: UnsafeRawBufferPointer) -> Hash32 {
        var hasher = Hasher()
        hasher.combine(input.count)
        hasher.combine(bytes: UnsafeRawBufferPointer(rebasing: input.prefix(Self.sampleBytes)))
        hasher.combine(bytes: UnsafeRawBufferPointer(rebasing: input.suffix(Self.sampleBytes)))
        let key = hasher.finalize()
        if let known = state.withLock({ $0.entries[key] }), known.input.count == input.count,
            let start = input.baseAddress, memcmp(known.input, start, input.count) == 0
        {
            return known.hash
        }
        var keccak = Keccak256()
        keccak.update(input)
        let entry = (input: [UInt8](input), hash: keccak.digest())
        state.withLock { state in
            if state.bytes > Self.maxBytes { state = State() }
            state.entries[key] = entry
            state.bytes += entry.input.count
        }
        return entry.hash
    }
}
