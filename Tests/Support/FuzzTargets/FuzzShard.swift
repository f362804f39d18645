import StarlingArchives
import StarlingEthCrypto
import StarlingPrimitives

/// Shard files: any set of them restores the file that their headers name, or leaves no file.
func fuzzShard(_ bytes: [UInt8]) throws(BrokenProperty) {
    let directory = FuzzDirectory()
    var input = FuzzInput(bytes)
    var paths: [String] = []
    while !input.isAtEnd, paths.count < 8 {
        paths.append(try directory.write(input.block(), as: "shard\(paths.count)"))
    }
    let header = try? ErasureCode.restore(from: paths, to: directory.path("restored"))
    let restored = directory.read("restored")
    try require(restored?.count == header?.fileSize, "the restored file doesn't have the header's size")
    try require(
        restored.map { SHA256.hash($0) } == header?.fileHash, "the restored file doesn't have the header's hash")
}

extension Seeds {
    @Sendable static func shard() -> [[UInt8]] {
        let cases: [(size: Int, indices: [Int])] = [(0, [0]), (40, [200]), (33, [0, 1]), (100, [1, 7, 254])]
        return cases.compactMap { size, indices in
            let directory = FuzzDirectory()
            let paths = Dictionary(uniqueKeysWithValues: indices.map { ($0, directory.path("\($0)")) })
            try? ErasureCode(dataShards: indices.count, totalShards: 255)
                .writeShards(of: directory.write(noise(size, 1), as: "file"), to: paths)
            return FuzzOutput.program { for index in indices { $0.put(block: directory.read("\(index)") ?? []) } }
        }
    }
}
