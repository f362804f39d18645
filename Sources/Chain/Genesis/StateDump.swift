package import StarlingBlocks
import StarlingEthCrypto
import StarlingJSONText
package import StarlingPrimitives
import StarlingRLP

/// A state dump from `geth dump` (core/state/dump.go): the root followed by one account per line, or a single object
/// with `--iterative=false`.
package struct StateDump: Sendable {
    /// An account with its code and storage.
    package struct Entry: Sendable {
        /// The Keccak-256 hash of the address. A dump may lack the address itself.
        package let hash: Hash32
        /// Nonce and balance.
        package let account: Account
        /// The code; empty for none.
        package let code: [UInt8]
        /// The nonzero slots, sorted by hash, with their values RLP-encoded as in the storage trie.
        package let slots: [(hash: Hash32, value: [UInt8])]
    }

    /// The accounts by ascending hash.
    package let accounts: [Entry]

    /// Parses the text of a dump.
    ///
    /// - Parameter file: the name of the file in errors.
    package init(_ json: [UInt8], file: String) throws(GenesisFileError) {
        let source = GenesisSource(file: file, text: json)
        var reader: JSONReader = JSONReader(file: json, options: GenesisSource.options)
        func next() throws(GenesisFileError) -> GenesisField {
            do throws(JSONError) { return GenesisField(source, document: try reader.next()) } catch {
                throw source.error(error)
            }
        }
        var accounts: [Entry] = []
        let whole = try next().member("accounts")
        if whole.isPresent || reader.isAtEnd {
            do throws(JSONError) { try reader.expectEnd() } catch { throw source.error(error) }
            for (name, field) in try whole.members() { accounts.append(try Self.entry(name, field)) }
        }
        while !reader.isAtEnd {
            let field = try next()
            let address = try field.member("address").optional { (text) throws(GenesisFileError) in try text.string() }
            accounts.append(try Self.entry(address.flatMap { $0 } ?? "", field))
        }
        self.accounts = accounts.sorted { $0.hash < $1.hash }
    }

    private static func entry(_ name: String, _ field: GenesisField) throws(GenesisFileError) -> Entry {
        var hash = try field.member("key").optional { (key) throws(GenesisFileError) in try key.fixedBytes(Hash32.self)
        }
        hash = hash ?? Address(hex: name).map { Keccak256.hash($0) }
        guard let hash else { throw field.invalid("keyed by an address of 40 hexadecimal digits, or have a key field") }
        var slots: [(hash: Hash32, value: [UInt8])] = []
        let storage = try field.member("storage")
        for (slot, value) in storage.isPresent ? try storage.members() : [] {
            guard let slot = Hash32(hex: slot) else { throw value.invalid("keyed by a slot of 64 hexadecimal digits") }
            // The dump writes values without leading zeros, and without 0x.
            guard let number = try value.string().flatMap({ UInt256("0x" + $0) }) else {
                throw value.invalid("a string of at most 64 hexadecimal digits")
            }
            var writer = RLPWriter()
            writer.write(number)
            if !number.isZero { slots.append((Keccak256.hash(slot), writer.bytes)) }
        }
        let code = try field.member("code").optional { (code) throws(GenesisFileError) in try code.bytes() }
        return Entry(
            hash: hash,
            account: Account(
                nonce: try field.member("nonce").uint64(), balance: try field.member("balance").uint256()),
            code: code ?? [], slots: slots.sorted { $0.hash < $1.hash })
    }
}
