package import StarlingEthNode
package import StarlingFiles
import StarlingLibC

/// The file with an override for a stopped node. It counts for the next start only.
extension SigningRule.Override {
    private static let fileName: String = "/resume-after"

    package func leave(in directory: String) throws(FileError) {
        try AtomicFile.write("\(block)\(isForced ? "" : " unforced")\n".utf8, to: directory + Self.fileName)
    }

    /// Deletes the file, and returns its override; nil if there is no file.
    package static func take(from directory: String) throws -> SigningRule.Override? {
        let path = directory + fileName
        guard access(path, F_OK) == 0 else { return nil }
        let words = try InputFile.text(path, .key).split(whereSeparator: \.isWhitespace)
        guard let block = words.first.flatMap({ UInt64($0) }) else {
            throw SignedHeightError(description: "\(path) is damaged; delete it, and repeat 'validators resume'")
        }
        guard unlink(path) == 0 else { throw FileError(errno, path) }
        try AtomicFile.sync(directory)
        return SigningRule.Override(block: block, isForced: words.count == 1)
    }
}
