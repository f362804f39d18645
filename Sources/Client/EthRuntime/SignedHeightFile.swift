package import StarlingEthNode
import StarlingFiles
import StarlingLibC

/// One file with a validator's `SignedHeight`. It stays locked for as long as this value exists.
///
/// It has four lines: the block number, the path of the database, `=` with a copy of the number, which detects damage,
/// and `?` with `incompleteUntil` or 0. Earlier releases wrote only the first two or three.
package struct SignedHeightFile: Sendable {
    package static let namePrefix: String = "signed-height-"
    /// All numbers have the same width, so that one write within a sector replaces the previous one.
    private static let digits: Int = 20

    package let path: String
    /// The content when the file was opened.
    package let copy: SignedHeight.Copy
    /// Nil if another process has the lock.
    private let lock: FileLock?

    /// Returns nil if the file doesn't exist.
    init?(_ path: String) throws {
        guard access(path, F_OK) == 0 else {
            guard errno == ENOENT else { throw Self.unreadable(path, String(cString: strerror(errno))) }
            return nil
        }
        self.path = path
        let probe = open(path, O_WRONLY | O_CLOEXEC)
        let isWritable = probe >= 0
        if isWritable { close(probe) }
        lock = try FileLock(path, isWritable: isWritable)
        // The holder of the lock may be in the middle of a write.
        let signed = lock == nil ? SignedHeight(height: 0) : try Self.read(path)
        copy = SignedHeight.Copy(signed, lock == nil ? .locked : isWritable ? .writable : .readOnly)
    }

    static func create(_ path: String, _ signed: SignedHeight, database: String) throws -> SignedHeightFile {
        try AtomicFile.write(content(signed, database), to: path, replacing: false)
        guard let file = try SignedHeightFile(path), file.lock != nil else { throw FileError.exists(path: path) }
        return file
    }

    package static func read(_ path: String) throws(SignedHeightError) -> SignedHeight {
        guard access(path, R_OK) == 0 else { throw unreadable(path, String(cString: strerror(errno))) }
        let lines = String(decoding: (try? InputFile.bytes(path, .key)) ?? [], as: UTF8.self).split(separator: "\n")
        // A shorter path leaves the end of the previous content, so only lines with their prefix count.
        guard lines.count >= 2, lines[0].count == digits, let height = UInt64(lines[0]),
            lines.dropFirst(2).prefix(1).allSatisfy({ !$0.hasPrefix("=") || $0.dropFirst() == lines[0] })
        else {
            throw SignedHeightError(
                description:
                    "\(path) is damaged; let the node catch up without its validator key, and then delete the file")
        }
        let until = lines.dropFirst(3).first.flatMap { $0.hasPrefix("?") ? UInt64($0.dropFirst()) : nil }
        return SignedHeight(height: height, incompleteUntil: until == 0 ? nil : until)
    }

    func write(_ signed: SignedHeight, database: String) throws {
        try lock?.overwrite(with: Self.content(signed, database), path: path)
    }

    private static func content(_ signed: SignedHeight, _ database: String) -> [UInt8] {
        func padded(_ number: UInt64) -> Substring {
            (String(repeating: "0", count: digits) + "\(number)").suffix(digits)
        }
        let height = padded(signed.height)
        return Array("\(height)\n\(database)\n=\(height)\n?\(padded(signed.incompleteUntil ?? 0))\n".utf8)
    }

    private static func unreadable(_ path: String, _ reason: String) -> SignedHeightError {
        SignedHeightError(description: "\(path) can't be read: \(reason); give the node's user access to it")
    }
}
