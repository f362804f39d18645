import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import Testing

@testable import StarlingTorrent

func fileEntry(_ path: [String], _ length: Int64 = 1, padding: Bool = false) -> Bencode {
    Bencode(["length": .integer(length), "path": .list(path.map { Bencode($0) }), "attr": padding ? Bencode("p") : nil])
}

func torrentFile(
    _ files: [Bencode], name: String = "set", pieceLength: Int64 = 16_384, hashes: [UInt8] = Hash20().bytes
)
    -> [UInt8]
{
    let info = Bencode([
        "files": .list(files), "name": Bencode(name), "piece length": .integer(pieceLength), "pieces": .bytes(hashes),
    ])
    return Bencode(["info": info]).encoded
}

@Suite("Torrent files and magnet links")
struct MetainfoTests {
    private static func pattern(_ count: Int) -> [UInt8] { (0..<count).map { UInt8($0 % 251) } }

    /// The hashes are from libtorrent 2.0.8: `create_torrent` with `v1_only`, over the same files in this order.
    @Test func createsTheSameInfoAsLibtorrent() throws {
        let lengths = ["a": 40_000, "b/c": 5, "b/empty": 0, "é": 70_000]
        var stored = Dictionary(uniqueKeysWithValues: lengths.map { ("d/set/\($0)", Self.pattern($1)) })
        stored["d/one"] = Self.pattern(100_000)
        let files = MemoryFiles(stored)
        let one = try Metainfo.create(
            name: "one", content: .file(length: 100_000), in: "d", pieceLength: 16_384, files: files)
        #expect(one.infoHash.hex == "32c6593014b2a5e1f7bf2392b707dd9916f533ea")
        var set = try Metainfo.create(
            name: "set", content: .directory(lengths.mapValues(UInt64.init)), in: "d", pieceLength: 32_768, files: files
        )
        #expect(set.infoHash.hex == "bad3567f330c847133e4808668cc89c0ec6c0f99")
        (set.mirrors, set.trackers) = (["http://a.example/"], ["http://b.example/announce", "udp://c.example:1"])
        #expect(try Metainfo(set.encoded) == set)
        let error = #expect(throws: MetainfoError.self) {
            try Metainfo.create(name: "one", content: .file(length: 100_001), in: "d", files: files)
        }
        #expect(error?.description == "\"d/one\" is missing, or shorter than 100001 bytes")
    }

    @Test func unsortedKeysKeepTheirHash() throws {
        let info = Array("d4:name1:a6:lengthi1e12:piece lengthi1e6:pieces20:aaaaaaaaaaaaaaaaaaaae".utf8)
        let metainfo = try Metainfo(Array("d4:info".utf8) + info + Array("e".utf8))
        #expect(try Metainfo(metainfo.encoded).infoHash == Hash20(sha1Of: info[...]))
    }

    static let hostile: [(bytes: [UInt8], reason: String)] = [
        (torrentFile([fileEntry(["..", "x"])]), "unsafe"), (torrentFile([fileEntry(["x"])], name: ".."), "unsafe"),
        (torrentFile([fileEntry(["/etc"])]), "unsafe"), (torrentFile([fileEntry(["../\u{301}x"])]), "unsafe"),
        (torrentFile([fileEntry(["a\0b"])]), "\"a\\u{0}b\" is unsafe"),
        (torrentFile([fileEntry(["a", ""])]), "unsafe"),
        (torrentFile([fileEntry(["."])]), "unsafe"), (torrentFile([fileEntry([])]), "0 components"),
        (torrentFile([fileEntry(["a"]), fileEntry(["b"]), fileEntry(["a"])]), "occurs twice"),
        (torrentFile([fileEntry(["a", "b"]), fileEntry(["a.b"]), fileEntry(["a"])]), "both a file and a directory"),
        (torrentFile([fileEntry(Array(repeating: "a", count: 33))]), "33 components"),
        (torrentFile([fileEntry([String(repeating: "a", count: 256)])]), "256 bytes"),
        (torrentFile([fileEntry(["a"], -1)]), "must be 0 to"), (torrentFile([fileEntry(["a"], .max)]), "must be 0 to"),
        (torrentFile([fileEntry(["a"], 1 << 40)]), "67108864 pieces"), (torrentFile([]), "no content"),
        (torrentFile([fileEntry(["a"])], pieceLength: 0), "piece length is 0"),
        (torrentFile([fileEntry(["a"])], pieceLength: 1 << 30), "piece length is 1073741824"),
        (torrentFile([fileEntry(["a"], 16_385)]), "its 2 pieces need"),
        (torrentFile([fileEntry(["a"]), fileEntry(["p"], 1 << 30, padding: true)]), "padding file"),
        (
            torrentFile([
                fileEntry(["a"]),
                Bencode(["length": .integer(0), "path": .list([Bencode("b")]), "attr": Bencode("l")]),
            ]),
            "symbolic link"
        ),
        (torrentFile(Array(repeating: .list([]), count: 100_001)), "100001 files"),
        (Array(repeating: UInt8(ascii: "l"), count: 10_000), "nested"),
        (Array(repeating: 0, count: 17 << 20), "the limit is"),
    ]

    @Test(arguments: hostile.indices) func refusesHostileTorrents(index: Int) {
        let error = #expect(throws: MetainfoError.self) { try Metainfo(Self.hostile[index].bytes) }
        #expect(error?.description.contains(Self.hostile[index].reason) == true, "\(String(describing: error))")
    }

    @Test func magnetLinks() throws {
        let link = try MagnetLink(
            "magnet:?xt=urn:btmh:12&xt=urn:btih:5xghyejlvzja4mrgazngdal5gv2zatqn&dn=a+b%2Fc%&x.pe=34.1.2.3:6881"
                + "&x.pe=%5B2600::1%5D:7000&x.pe=host.example:1&ws=http%3A%2F%2Fa.example%2F&tr=http://t.example/a?k=v&x"
        )
        let peers = ["34.1.2.3:6881", "[2600::1]:7000"].compactMap { Endpoint($0) }
        let hash = try #require(Hash20(hex: "edcc7c112bae520e3226065a61817d3575904e0d"))
        let expected = MagnetLink(
            infoHash: hash, name: "a b/c%", peers: peers, mirrors: ["http://a.example/"],
            trackers: ["http://t.example/a?k=v"])
        #expect(link == expected)
        #expect(try MagnetLink(link.description) == link)
        for text in ["", "http://a", "magnet:?dn=a", "magnet:?xt=urn:btih:edcc"] {
            #expect(throws: MetainfoError.self) { try MagnetLink(text) }
        }
    }
}
