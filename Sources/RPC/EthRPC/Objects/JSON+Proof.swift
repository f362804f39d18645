import StarlingBlocks
import StarlingEthCrypto
package import StarlingJSONRPC
import StarlingKeyValue
package import StarlingPrimitives
import StarlingRLP
package import StarlingStorage
import StarlingTrie

/// A storage key from a request. Clients send either 32 bytes or a quantity, and expect the same form back.
package struct StorageKey {
    package let slot: Hash32
    /// The key for the response: 32 bytes if the client sent 63 or 64 digits, and otherwise a quantity.
    ///
    /// This matches go-ethereum, which pads an odd number of digits to whole bytes.
    package let json: JSON

    /// Up to 64 hexadecimal digits, with or without `0x`.
    init(_ text: String) throws(RPCError) {
        let digits = text.hasPrefix("0x") || text.hasPrefix("0X") ? text.dropFirst(2) : text[...]
        let count = 2 * Hash32.byteCount
        guard digits.utf8.count <= count else {
            throw .invalidParameters("storage key too long (want at most 32 bytes): \"\(text)\"")
        }
        guard let slot = Hash32(hex: String(repeating: "0", count: count - digits.utf8.count) + digits) else {
            throw .invalidParameters("invalid hex in storage key: \"\(text)\"")
        }
        self.slot = slot
        json = digits.utf8.count >= count - 1 ? .data(slot) : .quantity(UInt256(bigEndian: slot))
    }
}

extension JSON {
    /// The result of eth_getProof: an account and some of its slots, each with the nodes that prove it (EIP-1186).
    ///
    /// - Returns: nil if the nodes don't lead to `root`, as after a development chain's state has been modified.
    package static func proof(
        of address: Address, _ keys: [StorageKey], in reader: StateReader, root: Hash32
    ) throws(StateError) -> JSON? {
        let hash = Keccak256.hash(address)
        var tries = try StateTries(reader)
        let path = try tries.withTrie(of: nil) { (trie) throws(TrieError) in try trie.proof(of: hash.bytes) }
        if let top = path.first, Keccak256.hash(top) != root { return nil }
        func proof(of key: Hash32, in account: Hash32) throws(StateError) -> JSON {
            let nodes = try tries.withTrie(of: account) { (trie) throws(TrieError) in try trie.proof(of: key.bytes) }
            return .array(nodes.map { .data($0) })
        }
        let account: Account
        // For a missing account, go-ethereum returns zero hashes.
        do throws(StorageError) {
            account = try reader.account(hash) ?? Account(storageRoot: .zero, codeHash: .zero)
        } catch {
            throw .storage(error)
        }
        var slots: [JSON] = []
        for key in keys {
            let slot = Keccak256.hash(key.slot)
            var value = UInt256.zero
            do throws(StorageError) {
                if let bytes = try reader.slot(slot, of: hash) {
                    var reader = RLPReader(bytes)
                    do throws(RLPError) { value = try reader.read() } catch {
                        throw .malformedRecord(.slots, key: hash.bytes + slot.bytes, error)
                    }
                }
            } catch {
                throw .storage(error)
            }
            slots.append(["key": key.json, "value": .quantity(value), "proof": try proof(of: slot, in: hash)])
        }
        return [
            "address": .data(address), "accountProof": .array(path.map { .data($0) }),
            "balance": .quantity(account.balance), "codeHash": .data(account.codeHash),
            "nonce": .quantity(account.nonce), "storageHash": .data(account.storageRoot),
            "storageProof": .array(slots),
        ]
    }
}
