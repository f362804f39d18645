import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingGenesis
import StarlingNodeRecord
import StarlingPrimitives
import StarlingTestVectors
import Testing

let noVectors: Comment = "no vectors"

/// The repository's folder `Genesis`.
enum GenesisFolder {
    static let names = ["mainnet", "sepolia", "holesky", "hoodi"]
    /// Later than the vectors: go-ethereum's `params/chainspecs`.
    static let amsterdamTimes: [String: UInt64] = [
        "mainnet": 1_800_974_423, "sepolia": 1_791_294_816, "hoodi": 1_797_361_944,
    ]

    static var url: URL {
        TestVectors.repository.appendingPathComponent("Genesis")
    }

    static func path(_ name: String, _ file: String) -> String { url.appendingPathComponent("\(name)/\(file)").path }

    static func network(_ name: String) throws -> NetworkDefinition {
        try NetworkDefinition.named(url.appendingPathComponent(name).path)
    }

    static func facts(_ name: String) throws -> JSONValue {
        let networks = try TestVectors.knownAnswers("networks", "networks")
        return try #require(networks.first { $0["name"]?.string == name })
    }

    /// The genesis of the test vectors: its config may stop at an early fork.
    static func vector(_ name: String) throws -> Genesis {
        let folder = "03-networks/\(name)/genesis.json"
        let path = (try? TestVectors.url(folder)) == nil ? folder + ".gz" : folder
        return try GenesisFile.parse(try TestVectors.data(path), file: path).genesis
    }

    /// The vector's genesis with all forks of go-ethereum's `params/config.go`.
    static func completed(_ name: String) throws -> Genesis {
        var genesis = try vector(name)
        let forks = try #require(try facts(name)["forks"]?.object)
        let byKey = Dictionary(uniqueKeysWithValues: forks.map { ($0.key.lowercased(), $0.value.uint64) })
        for fork in ChainConfig.blockForks + ChainConfig.timeForks {
            genesis.config[keyPath: fork.path] = byKey[fork.key.lowercased()] ?? nil
        }
        genesis.config.blobSchedule = [
            "cancun": BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477),
            "prague": BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716),
            "osaka": BlobParameters(target: 6, max: 9, baseFeeUpdateFraction: 5_007_716),
            "bpo1": BlobParameters(target: 10, max: 15, baseFeeUpdateFraction: 8_346_193),
            "bpo2": BlobParameters(target: 14, max: 21, baseFeeUpdateFraction: 11_684_671),
        ]
        if let time = amsterdamTimes[name] {
            // The blobs stay as they were.
            genesis.config.amsterdamTime = time
            genesis.config.blobSchedule["amsterdam"] = genesis.config.blobSchedule["bpo2"]
        }
        return genesis
    }
}
