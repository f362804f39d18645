import StarlingBlocks
import StarlingNodeRecord
import StarlingPrimitives
import Testing

@testable import StarlingGenesis

@Suite("Options that change a network")
struct ForkMoveTests {
    @Test func aForkOfAPublicNetworkMoves() throws {
        var network = try GenesisFolder.network("sepolia")
        let (before, bootnodes) = (try #require(network.expected), network.bootnodes)
        #expect(network.moveForks([("amsterdamTime", 1_900_000_000)]) == nil)
        #expect(network.genesis.config.amsterdamTime == 1_900_000_000 && network.bootnodes == bootnodes)
        #expect(
            network.notes == [
                "amsterdamTime is overridden to 1900000000; the genesis file has amsterdamTime 1791294816"
            ])
        let expected = try #require(network.expected)
        #expect(expected.hash == before.hash && expected.forkIDs.last?.time == 1_900_000_000)
        #expect(expected.forkIDs.last?.forkID != before.forkIDs.last?.forkID)
    }

    @Test func impossibleTimesAreExplained() throws {
        let network = try GenesisFolder.network("mainnet")
        func why(_ times: (key: String, time: UInt64)...) -> String? {
            var copy = network
            let why = copy.moveForks(times)
            if why != nil { #expect(copy == network) }
            return why
        }
        #expect(why(("osakaTime", 5)) == "pragueTime must be set, and not be later than osakaTime")
        #expect(why(("amsterdamTime", 5))?.contains("not be later than amsterdamTime") == true)
        #expect(why(("londonBlock", 5)) == "there is no londonBlock")
        // Together they are in order.
        #expect(why(("bpo1Time", 1_800_000_000))?.hasPrefix("bpo1Time") == true)
        #expect(why(("bpo1Time", 1_800_000_000), ("bpo2Time", 1_800_000_001)) == nil)
        #expect(why(("bpo5Time", 1_900_000_000)) == "its genesis file has no blobSchedule.bpo5")
    }

    @Test func aLondonChainCanScheduleEveryLaterFork() {
        var network = NetworkDefinition.devnet()
        let keys = ["shanghaiTime", "cancunTime", "pragueTime", "osakaTime", "amsterdamTime", "bogotaTime"]
        #expect(network.moveForks(keys.map { ($0, 1_900_000_000) }) == nil)
        #expect(BlobGas.parameters(at: 1_900_000_000, config: network.genesis.config)?.max == 9)
    }

    @Test func aNewerGenesisFileAddsItsForks() throws {
        var network = try GenesisFolder.network("sepolia")
        var wanted = network.genesis
        wanted.config.bpo3Time = 1_800_000_000
        wanted.config.blobSchedule["bpo3"] = BlobParameters(target: 21, max: 32, baseFeeUpdateFraction: 20_000_000)
        wanted.config.amsterdamTime = 1_900_000_000
        wanted.config.amsterdamDraftUntil = 1_900_000_012
        var published = try GenesisFile.parse(Array(GenesisFile.json(wanted).utf8), file: "newer").genesis
        published.config.bpo1Time = nil
        #expect(network.adoptForks(of: published) == nil)
        #expect(network.genesis == wanted && network.notes.count == 2 && !network.bootnodes.isEmpty)
        #expect(network.expected?.forkIDs.last?.time == 1_900_000_000)
        published.setAlloc([])
        #expect(network.adoptForks(of: published) == "the file has another chain ID or genesis block")
    }

    @Test func theGenesisBlockStays() throws {
        var network = NetworkDefinition(name: "own", genesis: try BesuForm.londonAndPrague.genesis())
        #expect(
            network.moveForks([("osakaTime", 5), ("amsterdamTime", 5)])?.contains("must be scheduled after the genesis")
                == true)
        #expect(network.moveForks([("osakaTime", network.genesis.timestamp + 1)]) == nil)
    }

    /// A node without IPv4 needs the other address.
    @Test func bootnodesKeepBothAddresses() throws {
        let nodes = try GenesisFolder.network("hoodi").bootnodeReferences.prefix(5)
        #expect(nodes.count == 5)
        for node in nodes {
            let contact = try #require(node.contact)
            #expect(contact.ip.isV4 && !contact.preferring(.v6).ip.isV4 && contact.preferring(.v6).udpPort > 0)
        }
        var network = try GenesisFolder.network("hoodi")
        network.bootnodes = [try #require(try GenesisFolder.network("mainnet").bootnodes.first)]
        #expect(network.bootnodeReferences.map(\.description) == network.bootnodes.map(\.description))
    }

    @Test func bogotaNeedsNoAmsterdam() {
        var network = NetworkDefinition.devnet()
        #expect(
            network.moveForks(
                ["shanghaiTime", "cancunTime", "pragueTime", "osakaTime", "bogotaTime"].map { ($0, 1_900_000_000) })
                == nil)
        #expect(network.genesis.config.amsterdamTime == nil)
    }

    @Test(arguments: ["bogotaTime", "ubtTime"]) func aForkWithoutRulesHasOneWarning(_ key: String) throws {
        var network = try GenesisFolder.network("hoodi")
        for time: UInt64 in [1_900_000_000, 1_900_000_012] {
            #expect(network.moveForks([(key, time)]) == nil)
            let warnings = network.notes.filter { $0.contains("lacks that fork's rules") }
            #expect(warnings.count == 1 && warnings.allSatisfy { $0.hasPrefix("\(key) is \(time)") })
            #expect(try GenesisFile.parse(Array(network.genesisJSON.utf8), file: "g.json").notes == warnings)
        }
    }
}
