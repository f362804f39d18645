import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingNodeRecord
import StarlingPrimitives
import StarlingTestIO
import StarlingTestVectors
import Testing

@testable import StarlingGenesis

@Suite struct NetworkDefinitionTests {
    /// The state is built from the accounts each time: contracts' code and storage count.
    @Test(arguments: GenesisFolder.names + ["devnet"]) func expectedValuesComeOut(_ name: String) throws {
        let network = try GenesisFolder.network(name)
        let expected = try #require(network.expected)
        let block = try GenesisState.block(of: network.genesis)
        #expect(block.hash == expected.hash)
        #expect(block.header.stateRoot == expected.stateRoot)
        #expect(ExpectedGenesis(genesis: network.genesis, stateRoot: block.header.stateRoot) == expected)
        try network.check(block)
        #expect(network.networkID == network.genesis.config.chainID)
        #expect(network.name == name)
        #expect(network.notes.isEmpty)
        // The files are as this room writes them.
        let text = try String(contentsOfFile: GenesisFolder.path(name, "genesis.json"), encoding: .utf8)
        #expect(network.genesisJSON == text)
    }

    /// A node of a network whose signers' keys everybody has listens on loopback only.
    @Test func signersWithPublicKeys() {
        let own = Address(lastBytesOf: Keccak256.hash([1]))
        #expect(NetworkDefinition.devnet().listenAddress == "127.0.0.1")
        #expect(NetworkDefinition.devnet(signers: (0..<9).map { DevAccounts.signer($0) }).hasPublicSigners)
        #expect(NetworkDefinition.devnet(signers: [own, DevAccounts.signer(63)]).hasPublicSigners)
        // The first account of anvil, the last one of Hardhat, and a funded one of the devnet.
        let others = ["f39fd6e51aad88f6f4ce6ab8827279cfffb92266", "8626f6940e2eb28930efb4cef49b2d1f2c9c1199"]
        for signer in others.map({ Address(hex: $0) ?? own }) + [DevAccounts.address(9)] {
            #expect(NetworkDefinition.devnet(signers: [own, signer]).listenAddress == "127.0.0.1")
        }
        #expect(NetworkDefinition.devnet(signers: [own]).listenAddress == "::")
        var network = NetworkDefinition.devnet()
        for bytes in [[], [UInt8](repeating: 0, count: 40), [UInt8](repeating: 0, count: 98)] {
            network.genesis.extraData = bytes
            #expect(!network.hasPublicSigners)
        }
        network = .devnet()
        network.genesis.config.clique = nil
        #expect(!network.hasPublicSigners)
    }

    @Test(arguments: GenesisFolder.names)
    func factsOfPublicNetworks(_ name: String) throws {
        let (network, facts) = (try GenesisFolder.network(name), try GenesisFolder.facts(name))
        let expected = try #require(network.expected)
        #expect(expected.hash.description == facts["genesisHash"]?.string)
        #expect(expected.stateRoot.description == facts["genesisStateRoot"]?.string)
        #expect(network.networkID == facts["networkId"]?.uint64)
        #expect(network.genesis.alloc.count == facts["allocAccounts"]?.int)
        let ids = try #require(facts["forkIds"]?.array)
        // The vectors are older than Amsterdam.
        let known = expected.forkIDs.prefix(ids.count)
        #expect(known.map { ForkID(hash: $0.forkID.hash, next: 0).description } == ids.map { $0["hash"]?.string })
        let nexts = known.map(\.forkID.next)
        #expect(nexts.dropLast() == ids.map { $0["next"]?.uint64 }.dropLast().compactMap { $0 }[...])
        #expect(expected.forkIDs.count == ids.count + (GenesisFolder.amsterdamTimes[name] == nil ? 0 : 1))
        #expect(network.bootnodes.count >= (name == "holesky" ? 4 : 5))
        guard TestVectors.isPresent else { return }
        #expect(network.genesis.alloc == (try GenesisFolder.vector(name).alloc))
        #expect(network.genesis == (try GenesisFolder.completed(name)))
    }

    /// Amsterdam, and the bootnodes of September 2026, which speak discovery only.
    @Test func publicNetworksAsOfNovember2026() throws {
        let sepolia = try GenesisFolder.network("sepolia")
        #expect(sepolia.genesis.config.amsterdamTime == 1_791_294_816)
        #expect(try GenesisFolder.network("hoodi").genesis.config.amsterdamTime == 1_797_361_944)
        let last = try #require(sepolia.expected?.forkIDs.suffix(2))
        #expect(
            last.map(\.forkID) == [ForkID(hash: 0x2689_56b6, next: 1_791_294_816), ForkID(hash: 0x6c1d_9423, next: 0)])
        for (name, port) in [("mainnet", 20_151), ("sepolia", 20_152), ("hoodi", 20_153)] {
            let bootnodes = try GenesisFolder.network(name).bootnodes
            #expect(bootnodes.count >= 5)
            #expect(bootnodes.prefix(5).allSatisfy { $0.tcpPort == 0 && $0.udpPort != 0 })
            #expect(bootnodes.first?.host == .address(.v4(0xd463_da42)) && bootnodes.first?.udpPort == UInt16(port))
        }
    }

    @Test func mainnetForksToAmsterdam() throws {
        let last = try #require(try GenesisFolder.network("mainnet").expected?.forkIDs.suffix(2))
        #expect(
            last.map(\.forkID) == [ForkID(hash: 0x07c9_462e, next: 1_800_974_423), ForkID(hash: 0xb580_19c7, next: 0)])
    }

    @Test func devnetIsBuiltIn() throws {
        let network = try NetworkDefinition.named("devnet")
        #expect(network.genesis == (try GenesisFolder.network("devnet")).genesis)
        #expect(network.genesis == NetworkDefinition.devnet().genesis)
        #expect(network.networkID == 13_370)
        let other = NetworkDefinition.devnet(signers: [DevAccounts.signer(0), DevAccounts.signer(1)], period: 1)
        #expect(other.genesis.extraData.count == 32 + 40 + 65)
        #expect(other.genesis.config.clique?.period == 1)
        // What a cluster writes for its nodes reads back as the same.
        #expect(try GenesisFile.parse(Array(other.genesisJSON.utf8), file: "x").genesis == other.genesis)
    }

    @Test func otherFilesDontBelongTogether() throws {
        var network = try GenesisFolder.network("devnet")
        let hash = try #require(network.expected?.hash)
        network.genesis.config.londonBlock = 7
        let block = try GenesisState.block(of: network.genesis)
        #expect(throws: Mismatch(network: "devnet", expected: hash, found: block.hash)) {
            try network.check(block)
        }
        // Forks count although they aren't in the block.
        network.genesis.config.londonBlock = 0
        network.genesis.config.arrowGlacierBlock = 5
        #expect(throws: Mismatch(network: "devnet", expected: hash, found: hash)) {
            try network.check(try GenesisState.block(of: network.genesis))
        }
        try NetworkDefinition.devnet(period: 9).check(block)
    }

    @Test func namesAndPaths() throws {
        let folders = [GenesisFolder.url.path]
        #expect(
            try NetworkFolder.find("sepolia", in: folders).genesisPath == GenesisFolder.path("sepolia", "genesis.json"))
        let path = GenesisFolder.path("hoodi", "genesis.json")
        #expect(try NetworkFolder.find(path, in: []).genesisPath == path)
        #expect(try NetworkFolder.find(GenesisFolder.url.path + "/hoodi", in: []).name == "hoodi")
        for name in ["nowhere", "", ".", "../Genesis/hoodi", "hoodi/..", GenesisFolder.url.path] {
            #expect(throws: NetworkError.unknown(name: name, searched: folders)) {
                try NetworkFolder.find(name, in: folders)
            }
        }
        let error = NetworkError.unknown(name: "nowhere", searched: ["a", "b"])
        #expect(
            error.description == "nowhere: there is no such file, and no network of this name in a or b; "
                + "the built-in networks are devnet, holesky, hoodi, mainnet, sepolia.")
    }

    /// The search goes up from a folder: the repository's own is found from the tests' folder.
    @Test func genesisFoldersAreLookedForUpwards() {
        for folder in NetworkFolder.genesisFolders(for: "own") { #expect(folder.hasSuffix("/Genesis")) }
    }

    @Test func filesBesideAGenesis() throws {
        let directory = TemporaryDirectory()
        let folder = URL(fileURLWithPath: directory.path)
        func write(_ file: String, _ text: String) throws -> String {
            let path = folder.appendingPathComponent(file)
            try text.write(to: path, atomically: true, encoding: .utf8)
            return path.path
        }
        let genesis = try write("genesis.json", NetworkDefinition.devnet().genesisJSON)
        #expect(try NetworkDefinition.named(genesis).bootnodes.isEmpty)
        let key = DevAccounts.nodeKey(0).publicKey
        let enode = "enode://\(key.hex)@127.0.0.1:30303"
        var bootnodes = try write("bootnodes.txt", "# one\n\n  \(enode)  # local\n")
        #expect(try NetworkDefinition.named(folder.path).bootnodes.map(\.description) == [enode])
        _ = try write("bootnodes.txt", "# one\r\n\r\n\(enode)\r\n")
        #expect(
            try NetworkDefinition.named(folder.path).bootnodes.map(\.description) == [enode], "line ends of Windows")
        bootnodes = try write("bootnodes.txt", "# one\n\(enode)\nenode://\(key.hex)\n")
        #expect(throws: NetworkError.bootnode(file: bootnodes, line: 3)) { try NetworkDefinition.named(folder.path) }
        let hidden = try NodeRecordDraft().signed(seq: 1, by: DevAccounts.nodeKey(0))
        _ = try write("bootnodes.txt", "\(hidden)\n")
        #expect(throws: NetworkError.bootnode(file: bootnodes, line: 1), "a record without an address") {
            try NetworkDefinition.named(folder.path)
        }
        _ = try write("bootnodes.txt", "")
        let zero = Hash32.zero.description
        for (hash, root, fork, key) in [
            ("0x00", "", "0x0", "hash"), (zero, "0x00", "0x0", "stateRoot"), (zero, zero, "12", "forkIDs.hash"),
        ] {
            let forks = "[{\"number\": 0, \"time\": 0, \"hash\": \"\(fork)\", \"next\": 0}]"
            let expected = try write(
                "expected.json", "{\"hash\": \"\(hash)\", \"stateRoot\": \"\(root)\", \"forkIDs\": \(forks)}")
            #expect(throws: NetworkError.expectation(file: expected, key: key)) {
                try NetworkDefinition.named(folder.path)
            }
        }
    }
}

/// The genesis block or its fork ids aren't those of `expected.json`.
private struct Mismatch: Error, Equatable {
    let network: String
    let expected: Hash32
    let found: Hash32
}

extension NetworkDefinition {
    /// Compares the genesis block and the fork ids with `expected`, if there is one.
    ///
    /// - Throws: `Mismatch` if they differ: the files of the network don't belong together.
    fileprivate func check(_ block: Block) throws(Mismatch) {
        guard let expected, expected != ExpectedGenesis(genesis: genesis, stateRoot: block.header.stateRoot) else {
            return
        }
        throw Mismatch(network: name, expected: expected.hash, found: block.hash)
    }
}
