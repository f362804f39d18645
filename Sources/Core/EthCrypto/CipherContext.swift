import CLibCrypto

/// OpenSSL's state of a cipher, which is kept from one message to the next: making one costs more than a short message.
///
/// It has the meaning of a value: the first use of a copy makes a state for it. So it is `@unchecked Sendable`: only the
/// holder of the last reference writes to a state.
struct CipherContext: @unchecked Sendable {
    private final class State {
        let pointer: OpaquePointer

        init(_ algorithm: BlockCipher.Algorithm, key: [UInt8]?) {
            guard let pointer = EVP_CIPHER_CTX_new() else { preconditionFailure("out of memory") }
            self.pointer = pointer
            let isReady = EVP_CipherInit_ex2(pointer, algorithm.pointer, key, nil, 1, nil) == 1
            precondition(isReady, "a fetched cipher takes a key of its length")
        }

        deinit { EVP_CIPHER_CTX_free(pointer) }
    }

    private let algorithm: BlockCipher.Algorithm
    private let key: [UInt8]?
    private var state: State?

    /// - Parameter key: nil if each message has its own.
    init(_ algorithm: BlockCipher.Algorithm, key: [UInt8]? = nil) {
        self.algorithm = algorithm
        self.key = key
    }

    /// The state, for one message. It has the key, if there is one for all messages, and no nonce yet.
    mutating func use() -> OpaquePointer {
        if isKnownUniquelyReferenced(&state), let state { return state.pointer }
        let state = State(algorithm, key: key)
        self.state = state
        return state.pointer
    }
}
