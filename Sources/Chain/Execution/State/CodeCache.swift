import EVM
import KeyValue
import Primitives
import Storage

/// Contract code with its jump destination analysis, shared by the states of many calls.
package struct CodeCache: Sendable {
    fileprivate let codes: HashCache<ContractCode> = HashCache(maxBytes: 32 << 20)

    package init() {}
}

extension StateReader {
    /// Returns nil if the store lacks the code.
    func analysedCode(_ hash: Hash32, _ cache: CodeCache?) throws(StorageError) -> ContractCode? {
        if let code = cache?.codes[hash] { return code }
        guard let bytes = try code(hash) else { return nil }
        let code = ContractCode(bytes, hash: hash)
        cache?.codes.insert(code, bytes: code.count + code.count / 8, for: hash)
        return code
    }
}
