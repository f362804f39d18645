import Foundation
package import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingFiles
import StarlingPrimitives
import StarlingRLP

/// Caches the parsed accounts and the state root of a large genesis file in `DATADIR/genesis-cache`. The rest of the
/// file is parsed every time.
///
/// The cache is a checksum, and then the RLP items `start, end, line count, state root` and `[address, balance, nonce, code, slot,
/// value, …]` for each account. The first three locate `alloc` in the text. The checksum covers the text too, so a cache that is damaged
/// or outdated is replaced.
package struct GenesisCache {
    package typealias Parsed = (genesis: Genesis, notes: [String])

    /// Smaller files are parsed quickly.
    private static let minBytes: Int = 1 << 20

    private let directory: String
    private let isWritable: Bool
    private var path: String { directory + "/genesis-cache" }

    package init(directory: String, isWritable: Bool) {
        self.directory = directory
        self.isWritable = isWritable
    }

    package func load(_ path: String) throws(GenesisFileError) -> Parsed {
        try parse(GenesisFile.text(of: path), file: path)
    }

    package func network(named name: String) throws(NetworkError) -> NetworkDefinition {
        try NetworkFolder.find(name).load(cache: self)
    }

    func parse(_ text: [UInt8], file: String) throws(GenesisFileError) -> Parsed {
        guard text.count >= Self.minBytes else { return try GenesisFile.parse(text, file: file) }
        if let cached = try? read(text, file: file) { return cached }
        var (genesis, notes, range) = try GenesisFile.parseLocating(text, file: file)
        guard isWritable, let root = try? GenesisState.block(of: genesis).header.stateRoot else {
            return (genesis, notes)
        }
        genesis.setAlloc(sorted: genesis.alloc, stateRoot: root)
        var writer = RLPWriter()
        for number in [range.lowerBound, range.upperBound, text[range].count { $0 == 0x0a }] {
            writer.write(UInt64(number))
        }
        writer.write(root)
        for allocation in genesis.alloc { writer.list { Self.encode(allocation, to: &$0) } }
        // Without the cache, the next start is only slower.
        try? Folder.makePrivate(directory)
        try? AtomicFile.write(Self.checksum(text, writer.bytes[...]) + writer.bytes, to: path)
        return (genesis, notes)
    }

    private static func checksum(_ text: [UInt8], _ content: ArraySlice<UInt8>) -> [UInt8] {
        SHA256.hash(SHA256.hash(text).bytes + SHA256.hash(content).bytes).bytes
    }

    private func read(_ text: [UInt8], file: String) throws -> Parsed? {
        let bytes = Array(try Data(contentsOf: URL(fileURLWithPath: path)))
        let content = bytes.dropFirst(Hash32.byteCount)
        guard bytes.starts(with: Self.checksum(text, content)) else { return nil }
        var reader = RLPReader(content)
        let before = text.prefix(Int(clamping: try reader.read(UInt64.self)))
        let after = text.dropFirst(Int(clamping: try reader.read(UInt64.self)))
        // Replace `alloc` with as many newlines, so that warnings keep their line numbers.
        let lines = [UInt8](repeating: 0x0a, count: min(text.count, Int(clamping: try reader.read(UInt64.self))))
        var parsed = try GenesisFile.parse(Array(before) + lines + after, file: file)
        let root = try reader.read(Hash32.self)
        var alloc: [GenesisAllocation] = []
        while !reader.isAtEnd { alloc.append(try Self.decode(reader.readList())) }
        parsed.genesis.setAlloc(sorted: alloc, stateRoot: root)
        return parsed
    }

    private static func encode(_ allocation: GenesisAllocation, to list: inout RLPWriter) {
        list.write(allocation.address)
        list.write(allocation.account.balance)
        list.write(allocation.account.nonce)
        list.write(allocation.account.code)
        for (slot, value) in allocation.account.storage {
            list.write(UInt256(bigEndian: slot))
            list.write(UInt256(bigEndian: value))
        }
    }

    private static func decode(_ list: consuming RLPReader) throws(RLPError) -> GenesisAllocation {
        let address = try list.read(Address.self)
        var account = try GenesisAccount(balance: list.read(), nonce: list.read(), code: Array(list.readBytes()))
        while !list.isAtEnd {
            let slot = try list.read(UInt256.self).bigEndian
            account.storage[slot] = try list.read(UInt256.self).bigEndian
        }
        return GenesisAllocation(address: address, account: account)
    }
}
