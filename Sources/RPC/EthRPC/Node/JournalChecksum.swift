import Foundation
import StarlingEthCrypto
import StarlingPrimitives

/// The size and hash of the journal's synced prefix, stored in `<journal>.checksum`.
///
/// It is written after the sync, so it never covers data that a crash could lose.
struct JournalChecksum {
    private(set) var size: Int = 0
    private var hash: Keccak256 = .init()

    private var text: String { "\(size) \(hash.digest().hex)\n" }

    mutating func add(_ bytes: some Collection<UInt8>) {
        size += bytes.count
        hash.update(bytes)
    }

    /// Writes the checksum file. Errors are ignored, because `matches` accepts a missing or incomplete file.
    func write(beside journal: String) { try? Data(text.utf8).write(to: Self.file(journal)) }

    static func remove(beside journal: String) { try? FileManager.default.removeItem(at: file(journal)) }

    /// Whether the journal's prefix matches the stored checksum; true if there is no complete checksum.
    static func matches(_ journal: String) -> Bool {
        func stored() -> String? { try? String(contentsOf: file(journal), encoding: .utf8) }
        guard let expected = stored(), expected.hasSuffix("\n"), let size = Int(expected.prefix(while: \.isNumber))
        else { return true }
        let handle = FileHandle(forReadingAtPath: journal)
        var actual = JournalChecksum()
        while actual.size < size, let chunk = try? handle?.read(upToCount: min(size - actual.size, 1 << 20)),
            !chunk.isEmpty
        { actual.add(chunk) }
        // A running node may have rewritten the journal and its checksum in the meantime.
        return actual.text == expected || stored() != expected
    }

    private static func file(_ journal: String) -> URL { URL(fileURLWithPath: journal + ".checksum") }
}
