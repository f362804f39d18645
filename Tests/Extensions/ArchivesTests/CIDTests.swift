import Foundation
import StarlingFiles
import StarlingPrimitives
import StarlingTestIO
import Testing

@testable import StarlingArchives

/// The known answers are from kubo 0.40.1: `ipfs add --cid-version 1`, and `ipfs dag export`.
@Suite("IPFS content identifiers and CAR files")
struct CIDTests {
    private static let chunk = 262_144
    private let scratch = TemporaryDirectory()

    /// A sparse file in which each chunk begins with its number, as in Tests/Interop/tests/ipfs.py.
    private func numbered(_ size: Int) throws -> String {
        let path = try scratch.write("\(size)", [])
        let file = try #require(FileHandle(forWritingAtPath: path))
        for (number, start) in stride(from: 0, to: size, by: Self.chunk).enumerated() {
            try file.seek(toOffset: UInt64(start))
            try file.write(contentsOf: Data("\(number + 1)".utf8))
        }
        try file.truncate(atOffset: UInt64(size))
        return path
    }

    @Test(arguments: [
        (0, "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"),
        (1, "bafkreidlq2zhh7zu7tqz224aj37vup2xi6w2j2vcf4outqa6klo3pb23jm"),
        (262_144, "bafkreifo57ucgahxan2efcw64ypkol4ijyrjq4okjpfmwhcaozpe3it2iq"),
        (262_145, "bafybeid3jzlhxzqavalr2r74apwr22jv7m5xytvf4qoh7gnxdsjqihucs4"),
        // One full node, and one byte more, which needs a second level.
        (45_613_056, "bafybeifxgndyl7uff4ujtervkxckovxwwhcmhg3zth3vbrafc4yalzm5km"),
        (45_613_057, "bafybeife22btefrdt4fowfsowzupykd6libclz2xxptx5tz5ioduexy7ay"),
    ])
    func sameAsKubo(_ size: Int, _ expected: String) throws {
        #expect(try CID(ofFile: numbered(size)).description == expected)
    }

    @Test func archiveOfOneBlockIsKubos() throws {
        _ = try CARFile.write(files: [numbered(1)], to: scratch.path("car"))
        let cid = "015512206b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b"
        #expect(try Hex.encode(scratch.read("car")) == "3aa265726f6f747381d82a582500\(cid)6776657273696f6e0125\(cid)31")
    }

    @Test func archiveHasEveryBlockUnderItsHash() throws {
        let files = [try numbered(Self.chunk + 1), try numbered(0)]
        let roots = try CARFile.write(files: files, to: scratch.path("car"))
        #expect(roots == (try files.map { try CID(ofFile: $0) }))
        var (rest, sections) = (try scratch.read("car")[...], [ArraySlice<UInt8>]())
        while let end = rest.firstIndex(where: { $0 < 0x80 }) {
            let size = rest[...end].reversed().reduce(0) { $0 << 7 | Int($1 & 0x7f) }
            sections.append(rest[(end + 1)...].prefix(size))
            rest = rest[(end + 1)...].dropFirst(size)
        }
        let blocks = sections.dropFirst().map { Array($0.dropFirst(36)) }
        let cids = zip([.raw, .raw, .dagPB, .raw], blocks).map { CID($0, block: $1) }
        #expect(cids.map(\.bytes) == sections.dropFirst().map { Array($0.prefix(36)) })
        #expect(Array(cids.suffix(2)) == roots && roots.allSatisfy { sections[0].firstRange(of: $0.bytes) != nil })
        #expect(try blocks[0] + blocks[1] == scratch.read("\(Self.chunk + 1)"))
    }

    @Test func failuresLeaveNoArchive() throws {
        let (file, car) = (try scratch.write("file", [1]), scratch.path("car"))
        #expect(throws: ArchiveError.cancelled) { try CARFile.write(files: [file], to: car) { _ in false } }
        #expect(throws: ArchiveError.changed(path: file)) {
            try CARFile.write(files: [file], to: car) { _ in (try? scratch.write("file", [2])) != nil }
        }
        #expect(throws: ArchiveError.unreadable(path: car, reason: "no such file or directory")) {
            try CARFile.write(files: [file, car], to: car)
        }
        #expect(throws: ArchiveError.unwritable(.exists(path: file))) { try CARFile.write(files: [file], to: file) }
        #expect(scratch.names == ["file"])
    }
}
