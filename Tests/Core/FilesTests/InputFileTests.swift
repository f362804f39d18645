import Foundation
import StarlingTestIO
import Testing

@testable import StarlingFiles

@Suite("Files that users bring")
struct InputFileTests {
    private static func withFile(_ bytes: some Sequence<UInt8>, _ body: (String) throws -> Void) throws {
        let directory = TemporaryDirectory()
        try body(directory.write("input", bytes))
    }

    /// Runs a program with a text as its input.
    private static func packed(_ text: String, by program: String) throws -> [UInt8] {
        let process = try TestProcess([program, "-c"], output: .standardOnly)
        try process.write(text)
        return try process.finish().output
    }

    private static let text = "# Knoten für alle\none two\n\nthree"

    private static func utf16(_ isBigEndian: Bool, mark: Bool) -> [UInt8] {
        ((mark ? [0xfeff] : []) + Array(text.replacing("\n", with: "\r\n").utf16)).flatMap { unit in
            let bytes = [UInt8(unit >> 8), UInt8(unit & 0xff)]
            return isBigEndian ? bytes : bytes.reversed()
        }
    }

    /// How editors save the same text.
    private static let forms: [(name: String, bytes: [UInt8])] = [
        ("as it is", Array(text.utf8)), ("CR LF", Array(text.replacing("\n", with: "\r\n").utf8)),
        ("CR", Array(text.replacing("\n", with: "\r").utf8)),
        ("byte-order mark", [0xef, 0xbb, 0xbf] + Array(text.utf8)),
    ]

    @Test(arguments: forms.indices)
    func oneTextInEachForm(_ index: Int) throws {
        try Self.withFile(Self.forms[index].bytes) { path in
            let text = try InputFile.text(path, .nodes)
            #expect(text == Self.text, "\(Self.forms[index].name)")
        }
    }

    @Test(arguments: [false, true], [false, true])
    func utf16IsRefused(isBigEndian: Bool, mark: Bool) throws {
        try Self.withFile(Self.utf16(isBigEndian, mark: mark)) { path in
            #expect(throws: InputError.notText(.nodes, path)) { try InputFile.text(path, .nodes) }
            #expect(throws: InputError.notText(.password, path)) { try InputFile.password(path) }
        }
    }

    @Test func latin1IsRefusedWithItsLine() throws {
        try Self.withFile(Array("node\r\n\r\n# f".utf8) + [0xfc] + Array("r uns\r\n".utf8)) { path in
            #expect { try InputFile.text(path, .nodes) } throws: {
                "\($0)" == "the node list \(path) is not UTF-8 in line 3; save it as UTF-8"
            }
        }
    }

    @Test(arguments: [[], [0x6b, 0xfc, 0x20], [0xc3, 0xbc], Array("BZh9".utf8)] as [[UInt8]])
    func passwordsAreBytes(_ password: [UInt8]) throws {
        for bytes in [password, password + [0x0a, 0x41], [0xef, 0xbb, 0xbf] + password + [0x0d, 0x0a]] {
            try Self.withFile(bytes) { path in
                let read = try InputFile.password(path)
                #expect(read == password)
            }
        }
    }

    @Test(arguments: ["gzip", "xz", "zstd", "bzip2", "lz4"])
    func packedFiles(_ program: String) throws {
        let long = String(repeating: "a line that is here again and again\n", count: 20_000)
        guard let bytes = try? Self.packed(long, by: program), !bytes.isEmpty else { return }
        #expect(bytes.count < 100_000)
        try Self.withFile(bytes) { path in
            let content = try InputFile.bytes(path, .blocks)
            #expect(content.elementsEqual(long.utf8))
        }
        try Self.withFile(bytes.dropLast(10)) { path in
            #expect { try InputFile.bytes(path, .blocks) } throws: { "\($0)".contains("damaged or truncated") }
        }
        // The last bytes of each format are checked, but aren't part of the content.
        var damaged = bytes
        damaged[damaged.count - 4] ^= 1
        try Self.withFile(damaged) { path in
            #expect { try InputFile.bytes(path, .blocks) } throws: { "\($0)".contains("damaged or truncated") }
        }
        try Self.withFile(bytes) { path in
            #expect { try InputFile.text(path, .key) } throws: { "\($0)".contains("is compressed with \(program);") }
        }
    }

    @Test func aPipeThatGivesItsBytesOneByOne() throws {
        var ends: [Int32] = [0, 0]
        try #require(pipe(&ends) == 0)
        let bytes = try Self.packed(Self.text, by: "gzip")
        let writer = ends[1]
        // The pipe is still open when the program that unpacks it starts, which must not keep it open.
        Thread.detachNewThread {
            for byte in bytes { OutputDescriptor(writer).write([byte]) }
            usleep(100_000)
            close(writer)
        }
        #expect(try InputFile.bytes("/dev/fd/\(ends[0])", .blocks) == Array(Self.text.utf8))
        close(ends[0])
    }

    @Test func aDeviceIsReadOnlyUpToTheLimit() {
        #expect(throws: InputError.tooLarge(.key, "/dev/zero")) { try InputFile.bytes("/dev/zero", .key) }
    }

    /// None of them is read to its end.
    @Test func whatIsTooLargeOrNoTextIsRefusedAtOnce() throws {
        for device in ["/dev/zero", "/dev/urandom"] {
            #expect { try InputFile.text(device, .genesis) } throws: {
                "\($0)" == "the genesis file \(device) is not UTF-8 text; check the path, or save it as UTF-8"
            }
        }
        try Self.withFile([]) { path in
            try #require(truncate(path, 5 << 30) == 0)
            #expect { try InputFile.text(path, .genesis) } throws: {
                "\($0)" == "the genesis file \(path) is too large: the limit is 256 MiB; check the path"
            }
        }
    }

    @Test func errorsAreSentences() throws {
        func problem(_ path: String) -> (String, isMissing: Bool)? {
            do throws(InputError) {
                _ = try InputFile.bytes(path, .key)
                return nil
            } catch {
                return (error.problem, error.isMissing)
            }
        }
        #expect(try #require(problem("/nowhere/at/all")) == ("can't be read: no such file or directory", true))
        #expect(try #require(problem("/tmp")) == ("can't be read: it is a directory, not a file", false))
        try Self.withFile(Array("PK\u{3}\u{4}".utf8)) { path in
            let found = try #require(problem(path))
            #expect(found == ("is a zip archive; extract it first", false))
        }
        try Self.withFile([]) { path in
            let text = try InputFile.text(path, .key)
            #expect(text == "")
        }
    }
}

@Suite("Large files get their name when they are complete")
struct OutputFileTests {
    private static func withFolder(_ body: (String) throws -> Void) throws {
        let directory = TemporaryDirectory()
        let path = directory.path("output")
        try Folder.make(path + "/a/b")
        try body(path + "/a/b")
    }

    private static func names(_ folder: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
    }

    @Test func onlyAFinishedFileIsThere() throws {
        try Self.withFolder { folder in
            var file: OutputFile? = try OutputFile(folder + "/chain.rlp")
            try file?.write([1, 2])
            #expect(try Self.names(folder).allSatisfy { $0.hasPrefix("chain.rlp.") && $0.hasSuffix(".part") })
            file = nil
            #expect(try Self.names(folder).isEmpty, "what was stopped leaves nothing")
            let next = try OutputFile(folder + "/chain.rlp")
            try next.write([1, 2])
            try next.write([3])
            try next.finish()
            #expect(FileManager.default.contents(atPath: folder + "/chain.rlp") == Data([1, 2, 3]))
            #expect(throws: FileError.exists(path: folder + "/chain.rlp")) { try OutputFile(folder + "/chain.rlp") }
            let named = try OutputFile(folder + "/archive")
            try named.finish(as: "archive-0.era1")
            #expect(try Self.names(folder) == ["archive-0.era1", "chain.rlp"])
        }
    }

    @Test func aFullDiskIsAnError() throws {
        let file = try OutputFile("/dev/full")
        #expect(throws: FileError.diskFull(path: "/dev/full")) { try file.write([1]) }
    }
}
