import CISAL
import Foundation
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import StarlingTestIO
import Testing

@testable import StarlingArchives

@Suite("Reed-Solomon shards")
struct ErasureCodeTests {
    private let scratch = TemporaryDirectory()

    private func content(_ count: Int, seed: UInt64 = 1) -> [UInt8] {
        var random = NodeRandom(seed: seed)
        return random.bytes(count)
    }

    /// Writes a file and its shards `name.0`, `name.1`, and so on.
    private func shards(_ bytes: [UInt8], _ k: Int, of n: Int, name: String = "file") throws -> [String] {
        let paths = (0..<n).map { scratch.path("\(name).\($0)") }
        try ErasureCode(dataShards: k, totalShards: n)
            .writeShards(of: scratch.write(name, bytes), to: Dictionary(uniqueKeysWithValues: zip(0..., paths)))
        return paths
    }

    private func restored(from paths: [String]) throws -> [UInt8] {
        defer { unlink(scratch.path("restored")) }
        try ErasureCode.restore(from: paths, to: scratch.path("restored"))
        return try scratch.read("restored")
    }

    @Test func everySubsetOfASmallCodeDecodes() throws {
        for n in 1...9 {
            for subset in 1..<1 << n {
                let indices = (0..<n).filter { subset >> $0 & 1 == 1 }
                let code = try ErasureCode(dataShards: indices.count, totalShards: n)
                let stripe = content(indices.count * 37, seed: UInt64(subset))
                let cells = code.encoder(for: indices).applied(to: stripe)
                let decoder = code.decoder(from: indices, missing: Array(indices.indices))
                #expect(decoder.applied(to: cells) == stripe, "\(indices) of \(n)")
            }
        }
    }

    @Test func everySubsetOfShardFilesRestores() throws {
        let bytes = content(1_000)
        let paths = try shards(bytes, 3, of: 6)
        for subset in 0..<64 where subset.nonzeroBitCount >= 3 {
            #expect(try restored(from: (0..<6).reversed().filter { subset >> $0 & 1 == 1 }.map { paths[$0] }) == bytes)
        }
    }

    @Test(arguments: [0, 1, 196_607, 196_608, 196_609, 500_000])
    func sizesAroundAStripe(_ size: Int) throws {
        let bytes = content(size)
        let paths = try shards(bytes, 3, of: 5)
        #expect(try restored(from: [paths[4], paths[1], paths[3]]).elementsEqual(bytes))
        let header = try ShardHeader(of: RawFile(paths[4]))
        #expect(header.index == 4 && header.fileSize == size && header.fileHash == SHA256.hash(bytes))
        #expect(try scratch.read("file.4").count == header.code.shardSize(forFileSize: size))
    }

    @Test(arguments: [1, 127])
    func theLargestCodeRestoresFromItsLastShards(_ k: Int) throws {
        let code = try ErasureCode(dataShards: k, totalShards: 255)
        let (stripe, indices) = (content(k * 40), Array(255 - k..<255))
        let cells = code.encoder(for: indices).applied(to: stripe)
        #expect(code.decoder(from: indices, missing: Array(0..<k)).applied(to: cells) == stripe)
    }

    /// Holders on different versions must agree on every byte. The parity is 1/2 * "ab" + 1/3 * "c\0", with 1/2 = 0x8e and 1/3 = 0xf4.
    @Test func theFormatIsFixed() throws {
        let code = try ErasureCode(dataShards: 2, totalShards: 4)
        try code.writeShards(of: scratch.write("abc", "abc".utf8), to: [1: scratch.path("1"), 2: scratch.path("2")])
        #expect(scratch.names == ["1", "2", "abc"])
        for (index, cell) in [(UInt8(1), [UInt8(0x63), 0]), (2, [0x9f, 0x31])] {
            var expected = Array("STSHARD1".utf8) + [2, 4, index, 0, 0, 0, 0, 0, 0, 0, 3]
            expected += SHA256.hash("abc".utf8).bytes + cell
            #expect(try scratch.read("\(index)") == expected + SHA256.hash(expected).bytes)
        }
    }

    @Test func unusableShardsAreNamed() throws {
        let paths = try shards(content(1_000), 2, of: 4)
        let (other, recoded) = (
            try shards(content(1_000, seed: 2), 2, of: 4, name: "b"), try shards(content(1_000), 2, of: 5, name: "c")
        )
        let shard = try scratch.read("file.2")
        func expect(_ error: ArchiveError, _ paths: [String]) {
            #expect(throws: error) { try ErasureCode.restore(from: paths, to: scratch.path("restored")) }
            #expect(!scratch.names.contains { $0.hasPrefix("restored") })
        }
        expect(.tooFewShards(count: 0, needed: 1), [])
        expect(.tooFewShards(count: 1, needed: 2), [paths[3]])
        let bad = try scratch.write("bad", shard)
        expect(.duplicateShard(index: 2, path: bad, other: paths[2]), [paths[2], bad])
        expect(.mismatchedShards(path: other[1], other: paths[0]), [paths[0], other[1]])
        expect(.mismatchedShards(path: recoded[1], other: paths[0]), [paths[0], recoded[1]])
        expect(
            .wrongShardSize(path: bad, size: 582, expected: 583),
            [paths[0], try scratch.write("bad", shard.dropLast())])
        expect(.notAShard(path: bad), [try scratch.write("bad", shard.prefix(50))])
        // The magic, k, n, the index, and the highest byte of the size.
        for (position, value) in [(0, UInt8(0)), (8, 0), (9, 1), (10, 4), (11, 0xff)] {
            var changed = shard
            changed[position] = value
            expect(.notAShard(path: bad), [try scratch.write("bad", changed), paths[0]])
        }
        var changed = shard
        changed[100] ^= 1
        expect(.damagedShard(path: bad), [paths[0], try scratch.write("bad", changed)])
        changed.removeLast(32)
        expect(.inconsistentShards, [paths[0], try scratch.write("bad", changed + SHA256.hash(changed).bytes)])
    }

    @Test func failuresLeaveNoFile() throws {
        for (k, n) in [(0, 1), (3, 2), (1, 256)] {
            #expect(throws: ArchiveError.invalidCode(dataShards: k, totalShards: n)) {
                try ErasureCode(dataShards: k, totalShards: n)
            }
        }
        let paths = try shards(content(100), 1, of: 2)
        let (code, file, output) = (
            try ErasureCode(dataShards: 1, totalShards: 2), scratch.path("file"), scratch.path("out")
        )
        #expect(throws: ArchiveError.invalidIndex(2, totalShards: 2)) {
            try code.writeShards(of: file, to: [2: output])
        }
        #expect(throws: ArchiveError.cancelled) { try code.writeShards(of: file, to: [1: output]) { _ in false } }
        #expect(throws: ArchiveError.cancelled) { try ErasureCode.restore(from: paths, to: output) { _ in false } }
        #expect(throws: ArchiveError.changed(path: file)) {
            try code.writeShards(of: file, to: [1: output]) { _ in
                (try? scratch.write("file", content(100, seed: 2))) != nil
            }
        }
        #expect(scratch.names == ["file", "file.0", "file.1"])
    }

    @Test func theGeneratorIsISALs() throws {
        for (k, n) in [(1, 2), (8, 24), (10, 14), (100, 255), (254, 255)] {
            var expected = [UInt8](repeating: 0, count: k * n)
            gf_gen_cauchy1_matrix(&expected, Int32(n), Int32(k))
            let matrix = try ErasureCode(dataShards: k, totalShards: n).encoder(for: Array(0..<n))
            // With ==, a failure would spend minutes on the difference of the arrays.
            #expect(matrix.elements.elementsEqual(expected))
            // ISA-L has separate code for short cells, and for the bytes after its last full vector.
            for length in [1, 31, 64, 333] {
                let stripe = content(k * length)
                let lastCell = (0..<length).map { byte in
                    (0..<k).reduce(UInt8(0)) { $0 ^ gf_mul(expected[(n - 1) * k + $1], stripe[$1 * length + byte]) }
                }
                #expect(matrix.applied(to: stripe).suffix(length).elementsEqual(lastCell))
            }
        }
    }
}
