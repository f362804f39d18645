import Foundation
import StarlingArchives
package import StarlingPrimitives

/// The two files that describe a mirror of era archives: `checksums.txt`, and an index page that names the archives.
package struct MirrorIndex: Sendable {
    /// An archive to list.
    package struct Entry: Hashable, Sendable {
        let name: String
        let blocks: Range<UInt64>
        let checksum: Hash32

        package init(name: String, blocks: Range<UInt64>, checksum: Hash32) {
            self.name = name
            self.blocks = blocks
            self.checksum = checksum
        }
    }

    package static let checksumsName: String = "checksums.txt"
    static let pageName: String = "index.html"
    static let pageStart: String = "<!DOCTYPE html>\n<meta name=\"generator\" content=\"Starling\">\n"
    /// The limit for each of the two files.
    static let maxBytes: Int = 16 << 20
    private static let blocksAttribute: String = "data-blocks"
    private static let unreserved: CharacterSet = CharacterSet(
        charactersIn: "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~")

    /// The checksums of lines in `sha256sum` format.
    private(set) var named: [String: Hash32] = [:]
    /// The checksums of lines without a name. Their order isn't used, so a mirror may have only some of the files.
    private(set) var unnamed: Set<Hash32> = []

    package init(checksums bytes: [UInt8], at location: String) throws(HistoryError) {
        let text = String(decoding: bytes, as: UTF8.self).trimmingPrefix("\u{feff}")
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let fields = line.split(maxSplits: 1, whereSeparator: \.isWhitespace)
            guard let first = fields.first, !first.hasPrefix("#") else { continue }
            guard let checksum = Hash32(hex: first) else {
                throw .invalid(
                    "line \(index + 1) of \(location) isn't a SHA-256 checksum: use another copy of the file")
            }
            let path = fields.dropFirst().joined().trimmingCharacters(in: .whitespaces).trimmingPrefix("*")
            if let name = path.split(separator: "/").last {
                named[String(name)] = checksum
            } else {
                unnamed.insert(checksum)
            }
        }
    }

    func accepts(_ checksum: Hash32, for name: String) -> Bool {
        named[name].map { $0 == checksum } ?? unnamed.contains(checksum)
    }

    /// Returns the names and contents of both files.
    package static func contents(_ entries: [Entry]) -> [(name: String, text: String)] {
        let links = entries.map { entry in
            let name = escaped(entry.name)
            let blocks = "\(entry.blocks.lowerBound)-\(entry.blocks.upperBound - 1)"
            return "<a href=\"\(name)\" \(blocksAttribute)=\"\(blocks)\">\(name)</a><br>\n"
        }
        return [
            // go-ethereum would count a final line break as another checksum.
            (checksumsName, entries.map { "0x\($0.checksum.hex)" }.joined(separator: "\n")),
            (pageName, pageStart + "<title>Block history</title>\n" + links.joined()),
        ]
    }

    /// Returns the archives that a page names, in HTML, JSON, XML or plain text, with their blocks if the page states them.
    package static func archives(onPage bytes: [UInt8]) -> [String: Range<UInt64>?] {
        let separators = Set("\"'<>=,?# \t\r\n".utf8)
        let words = bytes.split(whereSeparator: separators.contains).map { String(decoding: $0, as: UTF8.self) }
        // The text of a link may be abbreviated, so other words count only if no link leads to an archive.
        let linked = archives(
            among: words, at: words.indices.dropFirst().filter { words[$0 - 1].lowercased() == "href" })
        return linked.isEmpty ? archives(among: words, at: Array(words.indices)) : linked
    }

    private static func archives(among words: [String], at indices: [Int]) -> [String: Range<UInt64>?] {
        var archives: [String: Range<UInt64>?] = [:]
        for index in indices {
            guard let name = words[index].removingPercentEncoding?.split(separator: "/").last.map(String.init),
                isArchive(name)
            else { continue }
            let attribute = Array(words[index...].dropFirst().prefix(2))
            let bounds = attribute.last?.split(separator: "-").compactMap { UInt64($0) } ?? []
            let isStated =
                attribute.first == blocksAttribute && bounds.count == 2 && (bounds[0] ..< .max).contains(bounds[1])
            archives.updateValue(isStated ? bounds[0]..<bounds[1] + 1 : nil, forKey: name)
        }
        return archives
    }

    /// Whether a name is that of an archive, which may be compressed, and is safe as a file name.
    static func isArchive(_ name: String) -> Bool {
        var extensions = name.split(separator: ".").dropFirst()
        if ["gz", "xz", "zst", "bz2", "lz4"].contains(extensions.last) { extensions.removeLast() }
        return ["era1", "ere", "erae"].contains(extensions.last) && !name.hasPrefix(".") && name.utf8.count <= 255
            && name.utf8.allSatisfy { $0 >= 0x20 && $0 != UInt8(ascii: "/") }
    }

    /// The blocks of the epoch in a name such as `mainnet-00012-5ecb9bf9.era1`.
    static func epoch(of name: String) -> Range<UInt64>? {
        let fields = name.split { $0 == "-" || $0 == "." }
        let epochs = zip(fields, fields.dropFirst()).compactMap { epoch, hash in
            epoch.count == 5 && hash.count == 8 && hash.allSatisfy(\.isHexDigit) ? UInt64(epoch) : nil
        }
        let size = UInt64(EreWriter.capacity)
        return epochs.last.map { $0 * size..<($0 + 1) * size }
    }

    static func escaped(_ name: String) -> String {
        name.addingPercentEncoding(withAllowedCharacters: unreserved) ?? name
    }
}
