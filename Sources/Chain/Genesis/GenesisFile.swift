public import StarlingBlocks
import StarlingFiles
import StarlingJSONText
import StarlingPrimitives

/// Reads and writes go-ethereum's genesis.json (core/genesis.go), and Besu's dialect of it.
///
/// Numbers may be JSON numbers, or strings in decimal or hexadecimal. The case of keys is ignored. Settings that change
/// the chain's rules are either applied or refused, and unknown ones produce a warning, called a *note*.
public enum GenesisFile {
    /// Reads the file at a path.
    public static func load(_ path: String) throws(GenesisFileError) -> Genesis { try loadWithNotes(path).genesis }

    /// Reads the file at a path.
    ///
    /// - Returns: the genesis, and warnings about the file, one sentence each.
    public static func loadWithNotes(_ path: String) throws(GenesisFileError) -> (genesis: Genesis, notes: [String]) {
        try parse(text(of: path), file: path)
    }

    static func text(of path: String) throws(GenesisFileError) -> [UInt8] {
        do { return try InputFile.textBytes(path, .genesis) } catch { throw GenesisFileError(error, file: path) }
    }

    /// Parses the text of a genesis file.
    ///
    /// - Parameter file: the name of the file in errors.
    /// - Returns: as `loadWithNotes`.
    public static func parse(
        _ json: [UInt8], file: String
    ) throws(GenesisFileError) -> (genesis: Genesis, notes: [String]) {
        let parsed = try parseLocating(json, file: file)
        return (parsed.genesis, parsed.notes)
    }

    /// Like `parse`, but also returns the byte range of the members of `alloc`.
    static func parseLocating(_ json: [UInt8], file: String) throws(GenesisFileError) -> (
        genesis: Genesis, notes: [String], alloc: Range<Int>
    ) {
        let source = GenesisSource(file: file, text: json)
        let root: LocatedJSON
        do throws(JSONError) {
            root = try JSONReader.read(file: json, options: GenesisSource.options)
        } catch {
            throw source.error(error)
        }
        let document = GenesisField(source, document: root)
        var notes: [String] = []
        let configField = try document.member("config")
        let config = try parseConfig(configField, notes: &notes)
        var genesis = Genesis(
            config: config, gasLimit: try parseGasLimit(document),
            difficulty: try document.member("difficulty").uint256())
        try parseHeaderFields(document, into: &genesis)
        let isBesu = try isBesu(configField)
        if isBesu { completeBesu(&genesis) }
        genesis.setAlloc(try parseAlloc(try document.member("alloc"), isBesu: isBesu))
        let gasUsed = try document.member("gasUsed")
        guard genesis.gasUsed <= genesis.header(stateRoot: .zero).gasLimit else {
            throw gasUsed.invalid("at most the gas limit")
        }
        try checkForkOrder(genesis.config, configField)
        try checkFixedBaseFee(genesis.config, configField)
        try checkClique(genesis, document)
        try checkQBFT(genesis, document)
        let start = try document.member("alloc").offset + 1
        let brace = UInt8(ascii: "}")
        let next =
            try document.allMembers().map(\.field.offset).first { $0 > start } ?? json.lastIndex(of: brace) ?? start
        return (genesis, notes, start..<(json[start..<next].lastIndex(of: brace) ?? start))
    }

    /// Parses the gas limit. No valid block can follow one outside go-ethereum's `MinGasLimit` and `MaxGasLimit`. As in
    /// go-ethereum, 0 stands for the default.
    private static func parseGasLimit(_ document: GenesisField) throws(GenesisFileError) -> UInt64 {
        let field = try document.member("gasLimit")
        if try field.uint256().isZero { return 0 }
        return try field.uint64(
            in: 5_000...UInt64(Int64.max), "a number from 5000 to 2^63 - 1, or no block can follow the genesis")
    }

    private static func parseHeaderFields(
        _ document: GenesisField, into genesis: inout Genesis
    ) throws(GenesisFileError) {
        func field<Value>(
            _ name: String, _ read: (GenesisField) throws(GenesisFileError) -> Value
        ) throws(GenesisFileError) -> Value? {
            try document.member(name).optional(read)
        }
        func number(_ field: GenesisField) throws(GenesisFileError) -> UInt64 { try field.uint64() }
        func hash(_ field: GenesisField) throws(GenesisFileError) -> Hash32 { try field.fixedBytes() }
        genesis.nonce = try field("nonce", number) ?? 0
        genesis.timestamp =
            try field("timestamp") { (field) throws(GenesisFileError) in
                try field.uint64(in: 0...UInt64(Int64.max), "a Unix time in seconds, of at most 63 bits")
            } ?? 0
        genesis.extraData = try field("extraData") { (field) throws(GenesisFileError) in try field.bytes() } ?? []
        genesis.mixHash = try field("mixHash", hash) ?? .zero
        genesis.coinbase =
            try field("coinbase") { (field) throws(GenesisFileError) in try field.fixedBytes(Address.self) } ?? .zero
        _ = try field("number") { (field) throws(GenesisFileError) in
            try field.uint64(in: 0...0, "0: a chain begins with block 0")
        }
        genesis.gasUsed = try field("gasUsed", number) ?? 0
        genesis.parentHash = try field("parentHash", hash) ?? .zero
        genesis.baseFeePerGas = try field("baseFeePerGas") { (field) throws(GenesisFileError) in try field.uint256() }
        genesis.excessBlobGas = try field("excessBlobGas", number)
        genesis.blobGasUsed = try field("blobGasUsed", number)
        genesis.slotNumber = try field("slotNumber", number)
    }

    private static func parseAlloc(_ alloc: GenesisField, isBesu: Bool) throws(GenesisFileError) -> [GenesisAllocation]
    {
        var allocations: [GenesisAllocation] = []
        var fields: [Address: GenesisField] = [:]
        for (name, field) in try alloc.members() {
            guard let address = Address(hex: digits(name)) else {
                throw field.invalid("keyed by an address of 40 hexadecimal digits")
            }
            // An address may be written with or without 0x, in lower or upper case.
            if let first = fields.updateValue(field, forKey: address) { throw field.duplicate(of: first) }
            allocations.append(GenesisAllocation(address: address, account: try parseAccount(field, isBesu: isBesu)))
        }
        return allocations
    }

    private static func parseAccount(_ field: GenesisField, isBesu: Bool) throws(GenesisFileError) -> GenesisAccount {
        let balance = try field.member("balance")
        // Besu's files may omit the balance.
        var account = GenesisAccount(balance: isBesu && !balance.isPresent ? .zero : try balance.uint256())
        account.nonce =
            try field.member("nonce").optional { (nonce) throws(GenesisFileError) in try nonce.uint64() } ?? 0
        account.code = try field.member("code").optional { (code) throws(GenesisFileError) in try code.bytes() } ?? []
        let storage = try field.member("storage")
        guard storage.isPresent else { return account }
        var fields: [Hash32: GenesisField] = [:]
        for (name, value) in try storage.members() {
            guard let slot = paddedHash(name) else {
                throw value.invalid("keyed by a slot of at most 64 hexadecimal digits")
            }
            if let first = fields.updateValue(value, forKey: slot) { throw value.duplicate(of: first) }
            guard let content = try value.string().flatMap(paddedHash) else {
                throw value.invalid("a string of at most 64 hexadecimal digits")
            }
            account.storage[slot] = content
        }
        return account
    }

    /// The text without a prefix `0x` or `0X`.
    private static func digits(_ text: String) -> Substring {
        text.lowercased().hasPrefix("0x") ? text.dropFirst(2) : text[...]
    }

    /// Parses up to 64 hexadecimal digits, padded with zeros on the left.
    private static func paddedHash(_ text: String) -> Hash32? {
        let digits = digits(text)
        guard digits.utf8.count <= 64 else { return nil }
        return Hash32(hex: String(repeating: "0", count: 64 - digits.utf8.count) + digits)
    }
}
