public import StarlingKeyValue
public import StarlingPrimitives
public import StarlingTrie

/// Why a state can't be read or changed.
public indirect enum StateError: Error, Hashable, Sendable {
    /// The state after this block was pruned, or never stored.
    case notKept(Hash32)
    /// A node of a trie is missing or damaged.
    case trie(TrieError)
    case storage(StorageError)
}

extension StateError: CustomStringConvertible {
    /// One sentence for the user.
    public var description: String {
        switch self {
        case .notKept(let block): "the state at block \(block) isn't stored"
        case .trie(let error): "the state is damaged: \(error)"
        case .storage(let error): "\(error)"
        }
    }
}

/// Runs `body` and passes errors on as those of the state.
func inStorage<Value>(_ body: () throws(StorageError) -> Value) throws(StateError) -> Value {
    do throws(StorageError) { return try body() } catch { throw .storage(error) }
}

/// Runs `body` and passes errors on as those of the state.
func inTrie<Value>(_ body: () throws(TrieError) -> Value) throws(StateError) -> Value {
    do throws(TrieError) { return try body() } catch { throw .trie(error) }
}
