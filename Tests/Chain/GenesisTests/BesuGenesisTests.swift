import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTestVectors
import Testing

/// The files of Tests/Support/BesuGenesis, in the forms that Besu's users have.
enum BesuForm: String, CaseIterable {
    case quickstartClique = "quickstart-clique"
    case quickstartQBFT = "quickstart-qbft"
    case generatedQBFT = "generated-qbft"
    case cancunOnly = "cancun-only"
    case cancunAndBaseFee = "cancun-and-base-fee"
    case londonAndPrague = "london-and-prague"
    case londonLater = "london-later"
    case shanghaiLater = "shanghai-later"
    case fixedDifficulty = "fixed-difficulty"
    case cliqueMerged = "clique-merged"
    case ibft2

    /// The hash of the genesis block by Besu's rules (GenesisConfig.java, GenesisState.java), computed apart from this code.
    var hash: String {
        switch self {
        case .quickstartClique: "0x3303a461e39feff63801659155f537c496f9a72d123d1ab64cddca2564e506aa"
        case .quickstartQBFT, .generatedQBFT: "0x17fd14acd13a1805164c69e03ea5a65d6df0bffbcb8de683b27533d031c61a73"
        case .cancunOnly, .shanghaiLater, .ibft2: "0x0818969d915808675ff6c26441970e7b94cac1ba2eb82fb665c7a05fa768824e"
        case .cancunAndBaseFee: "0x19b142a3520fc23f92b9c54342f84192a1210eff2d0342422c33b46e1a8b3fca"
        case .londonAndPrague: "0xc515ed85152ec01a79b7564f4863fc754c889040227b898a20e79a80dcaeab30"
        case .londonLater: "0x6ab1c54696458158fcdf523cffad6e3ece82cdbfa8c62ca925f7700099941f67"
        case .fixedDifficulty: "0x9a87ed122f312ce7e82f8f55dd0455de70979972e82a95e19218b89faddcb6be"
        case .cliqueMerged: "0xbba188afe5dc5afc3054eb83e4e55f92b1d07528585c84c0cf0dad32f1fa5c7c"
        }
    }

    func text() throws -> String {
        return try String(
            contentsOf: TestVectors.repository.appendingPathComponent("Tests/Support/BesuGenesis/\(rawValue).json"),
            encoding: .utf8)
    }

    func genesis() throws -> Genesis { try parse(text()).genesis }
}

private func parse(_ json: String) throws(GenesisFileError) -> (genesis: Genesis, notes: [String]) {
    try GenesisFile.parse(Array(json.utf8), file: "g.json")
}

@Suite("Genesis files of Besu")
struct BesuGenesisTests {
    @Test(arguments: BesuForm.allCases) func theHashIsBesus(_ form: BesuForm) throws {
        let (genesis, notes) = try parse(form.text())
        #expect(try GenesisState.block(of: genesis).hash.description == form.hash)
        #expect(notes.isEmpty)
        #expect(try parse(GenesisFile.json(genesis)).genesis == genesis)
    }

    @Test func laterForksIncludeEarlierOnes() throws {
        let config = try BesuForm.cancunOnly.genesis().config
        #expect(config.homesteadBlock == 0 && config.londonBlock == 0 && config.shanghaiTime == 0)
        #expect(config.pragueTime == nil && config.blobSchedule["cancun"]?.max == 6)
        let older = try BesuForm.ibft2.genesis().config
        #expect(older.londonBlock == 0 && older.shanghaiTime == nil, "Gray Glacier includes London")
        let fixed = try parse(BesuForm.ibft2.text().replacing("grayGlacierBlock", with: "constantinopleFixBlock"))
        #expect(fixed.genesis.config.petersburgBlock == 0 && fixed.genesis.config.istanbulBlock == nil)
        // Its file of the main network has neither Constantinople nor the other half of Spurious Dragon.
        let text = try BesuForm.ibft2.text().replacing(/"ibft2": \{[^}]*\}/, with: #""ethash": {}, "eip158Block": 0"#)
        let main = try parse(text).genesis.config
        #expect(main.eip155Block == 0 && main.constantinopleBlock == 0)
    }

    /// A chain of Besu's can get London's rules at a time.
    @Test func forksWithoutANumberBeginWithTheFirstByTime() throws {
        let genesis = try BesuForm.shanghaiLater.genesis()
        let config = genesis.config
        #expect(config.fork(number: 9, time: 1_799_999_999) == .berlin)
        #expect(config.fork(number: 9, time: 1_800_000_000) == .shanghai)
        var parent = genesis.header(stateRoot: .zero)
        parent.timestamp = 1_799_999_999
        var next = Header()
        (next.number, next.timestamp, next.gasLimit) = (1, 1_800_000_000, parent.gasLimit)
        #expect(throws: ChainError.wrongBaseFee) { try GasRules.check(next, parent: parent, config: config) }
        next.baseFeePerGas = .zero
        try GasRules.check(next, parent: parent, config: config)
    }

    @Test func theBaseFeeIsBesus() throws {
        for (form, fee) in [(BesuForm.cancunOnly, 0), (.quickstartQBFT, 0), (.londonAndPrague, 875_000_000)] {
            let genesis = try form.genesis()
            let next = GasRules.nextBaseFee(parent: genesis.header(stateRoot: .zero), config: genesis.config)
            #expect(next == UInt256(UInt64(fee)), "\(form)")
        }
        // Without a value of its own, block 2 would have 1 gwei.
        var first = Header()
        first.number = 1
        #expect(GasRules.nextBaseFee(parent: first, config: try BesuForm.londonLater.genesis().config) == .zero)
    }

    @Test func cliqueHasBesusNames() throws {
        var clique = CliqueConfig(period: 15)
        #expect(try BesuForm.quickstartClique.genesis().config.clique == clique)
        let text = try BesuForm.quickstartClique.text()
        clique = CliqueConfig(period: 3, epoch: 50)
        clique.createsEmptyBlocks = false
        let other = text.replacing(
            /"clique": \{[^}]*\}/,
            with: #""clique": {"blockperiodseconds": 3, "period": 3, "epochlength": 50, "createemptyblocks": false}"#)
        let genesis = try parse(other).genesis
        #expect(genesis.config.clique == clique)
        #expect(try parse(GenesisFile.json(genesis)).genesis == genesis)
    }

    /// A setting that changes the rules is used or refused by name.
    @Test(arguments: [
        (#""ecCurve": "secp256r1""#, "config.ecCurve must be secp256k1 or absent"),
        (#""evmStackSize": 2048"#, "config.evmStackSize must be 1024 or absent"),
        (#""transitions": [{"block": 3, "blockReward": 4}]"#, "config.transitions[0].blockReward must be absent"),
        (
            #""transitions": {"qbft": [{"block": 3, "epochlength": 4}]}"#,
            "transitions.qbft[0].epochlength must be absent"
        ),
        (#""transitions": [{"block": 3, "validatorselectionmode": "contract"}]"#, "validatorselectionmode must be"),
        (#""transitions": [{"blockperiodseconds": 4}]"#, "config.transitions[0].block is missing"),
        (#""transitions": [{"block": 3, "blockperiodseconds": 0}]"#, "at least 1"),
        (#""transitions": [{"block": 3, "validators": []}]"#, "at least one address"),
        (#""transitions": [{"block": 3, "validators": ["0x12"]}]"#, "validators[0] must be a string of 40"),
        (
            #""transitions": [{"block": 3, "blockperiodseconds": 2}, {"block": 3, "blockperiodseconds": 4}]"#,
            "only once"
        ),
        (#""transitions": {"qbtf": [{"block": 3}]}"#, "config.transitions.qbtf must be absent"),
        (#""transitions": {"qbft": {"block": 3}}"#, "config.transitions.qbft must be a list"),
        (#""isQuorum": true"#, "config.isQuorum must be false or absent; Starling doesn't support GoQuorum's"),
        (#""qip714Block": 0"#, "config.qip714Block must be absent"),
        (#""maxCodeSize": 64"#, "config.maxCodeSize must be"),
        (#""experimentalEipsTime": 0"#, "config.experimentalEipsTime must be absent"),
        (#""zeroBaseFee": 1"#, "config.zeroBaseFee must be true or false"),
        (#""fixedBaseFee": true, "cancunTime": 5"#, "config.fixedBaseFee must be false or absent"),
        (#""contractSizeLimit": "big""#, "config.contractSizeLimit must be a whole number"),
        (#""contractSizeLimit": 0"#, "config.contractSizeLimit must be a number of bytes, from 1"),
        (#""futureEipsTime": 0"#, "config.futureEipsTime must be absent"),
        (#""enableUBTAtGenesis": true"#, "config.enableUBTAtGenesis must be false or absent"),
        (#""isMPS": true"#, "config.isMPS must be false or absent"),
        (#""privacyEnhancementsBlock": 0"#, "config.privacyEnhancementsBlock must be absent"),
        (#""privacyPrecompileBlock": 0"#, "config.privacyPrecompileBlock must be absent"),
        (#""enableGasPriceBlock": 0"#, "config.enableGasPriceBlock must be absent"),
        (#""maxCodeSizeChangeBlock": 0"#, "config.maxCodeSizeChangeBlock must be absent"),
        (#""maxCodeSizeConfig": [{"block": 0, "size": 32}]"#, "config.maxCodeSizeConfig must be absent"),
        (#""constantinopleFixBlock": 5, "petersburgBlock": 6"#, "config.constantinopleFixBlock must be the same as"),
    ]) func unsupportedSettingsAreRefused(_ setting: String, _ words: String) throws {
        refuses(try BesuForm.londonAndPrague.text().replacing(/"pragueTime": 0/, with: setting), words)
    }

    @Test(arguments: [
        (#""blockperiodseconds": 1.5"#, "config.qbft.blockperiodseconds must be a whole number"),
        (#""blockperiodseconds": "5s""#, "config.qbft.blockperiodseconds must be a whole number"),
        (#""blockperiodseconds": 0"#, "config.qbft.blockperiodseconds must be a whole number of seconds"),
        (#""epoch": -1"#, "config.qbft.epoch must be a whole number"),
        (#""pertxgaslimit": 30000000"#, "config.qbft.pertxgaslimit must be absent"),
        (#""policy": 1"#, "config.qbft.policy must be 0 or absent"),
        (#""ceil2Nby3Block": 5"#, "config.qbft.ceil2Nby3Block must be 0 or absent"),
        (#""testQBFTBlock": 5"#, "config.qbft.testQBFTBlock must be 0 or absent"),
        (#""beneficiaryMode": "list""#, "config.qbft.beneficiaryMode must be absent"),
        (#""emptyblockperiodseconds": 4294967296"#, "config.qbft.emptyblockperiodseconds must be a whole number"),
        (#""xemptyblockperiodseconds": "x""#, "config.qbft.xemptyblockperiodseconds must be a whole number"),
    ]) func valuesOfQBFTAreRefused(_ setting: String, _ words: String) throws {
        refuses(try BesuForm.londonAndPrague.text().replacing(/"blockperiodseconds": 5/, with: setting), words)
    }

    @Test func transitionsOfClique() throws {
        let text = try BesuForm.quickstartClique.text()
        func with(_ transitions: String) -> String {
            text.replacing(/"zeroBaseFee": true/, with: "\"transitions\": \(transitions)")
        }
        refuses(
            with(#"{"clique": [{"block": 3, "requesttimeoutseconds": 4}]}"#),
            "clique[0].requesttimeoutseconds must be absent")
        let config = try parse(with(#"{"clique": [{"block": 3, "blockperiodseconds": 4}]}"#)).genesis.config
        #expect(config.sections == ["clique@3": ["blockperiodseconds": 4]] && config.initialSections.isEmpty)
        for harmless in ["{}", "[]", #"{"clique": []}"#, #"{"qbft": [{"block": 3, "blockperiodseconds": 4}]}"#] {
            #expect(try parse(with(harmless)).genesis.config.sections.isEmpty, "\(harmless)")
        }
    }

    @Test(arguments: [#"{"qbft": LIST}"#, "LIST"]) func transitionsOfQBFT(form: String) throws {
        let validators = #"["\#(DevAccounts.address(0))"]"#
        let list = """
            [{"block": 20, "validators": \(validators), "validatorselectionmode": "blockheader"},
             {"block": 9, "blockPeriodSeconds": 2}, {"block": "0x9", "xemptyblockperiodseconds": 60}]
            """
        let json = try BesuForm.londonAndPrague.text()
            .replacing(/"pragueTime": 0/, with: #""transitions": "# + form.replacing("LIST", with: list))
        let genesis = try parse(json).genesis
        #expect(genesis.config.sections["qbft@9"] == ["blockperiodseconds": 2, "emptyblockperiodseconds": 60])
        #expect(genesis.config.sections["qbft@20"] == ConfigSection(others: ["validators": validators]))
        #expect([7, 8, 30].map { genesis.config.period(after: $0, initial: 5) } == [5, 2, 2])
        #expect(try parse(GenesisFile.json(genesis)).genesis == genesis)
    }

    @Test func whatIsNoRuleIsPassedOver() throws {
        let text = try BesuForm.londonAndPrague.text()
        let plain = try parse(text)
        let more =
            #""discovery": {"dns": "x"}, "checkpoint": {"number": 5}, "ecCurve": "secp256k1", "evmStackSize": 1024, "#
            + #""isQuorum": false, "txnSizeLimit": 64, "pragueTime": 0"#
        let (genesis, notes) = try parse(
            text.replacing(/"pragueTime": 0/, with: more)
                .replacing(/"blockperiodseconds": 5/, with: #""blockperiodseconds": 5, "miningbeneficiary": " ""#))
        #expect(genesis == plain.genesis && notes.isEmpty)
        #expect(
            try parse(text.replacing(/"pragueTime": 0/, with: #""colour": "red""#)).notes.first?
                .hasSuffix("config.colour is an unknown setting, and has no effect.") == true)
    }

    @Test func extraDataOfAnotherConsensusIsRefused() throws {
        refuses(
            try BesuForm.quickstartQBFT.text().replacing(/"extraData": "[^"]*"/, with: #""extraData": "0x00""#),
            "extraData must be the RLP")
        let text = try BesuForm.londonAndPrague.text()
        refuses(text.replacing(/"mixHash": "[^"]*"/, with: "\"mixHash\": \"\(Hash32.zero)\""), "mixHash must be 0x6374")
        let twice = text.replacing(String(repeating: "2", count: 40), with: String(repeating: "1", count: 40))
        refuses(twice, "extraData must be a list without duplicate validators")
    }

    /// 0 lifts Osaka's limit for the gas of a transaction, and without Osaka there is none.
    @Test func noLimitForTheGasOfATransactionIsTakenBeforeOsakaOnly() throws {
        let text = try BesuForm.londonAndPrague.text()
            .replacing(/"blockperiodseconds": 5/, with: #""blockperiodseconds": 5, "pertxgaslimit": 0"#)
        _ = try parse(text)
        refuses(
            text.replacing(/"pragueTime": 0/, with: #""pragueTime": 0, "osakaTime": 0"#),
            "config.qbft.pertxgaslimit must be absent")
    }

    private func refuses(_ json: String, _ words: String, _ location: SourceLocation = #_sourceLocation) {
        do throws(GenesisFileError) {
            _ = try parse(json)
            Issue.record("it is taken: \(words)", sourceLocation: location)
        } catch {
            #expect(error.description.contains(words), "\(error)", sourceLocation: location)
        }
    }

    /// Earlier releases gave some of these files a genesis block with another base fee. Their chains go on.
    @Test(arguments: [BesuForm.cancunOnly, .londonLater]) func chainsOfEarlierReleasesGoOn(_ form: BesuForm) throws {
        let genesis = try form.genesis()
        let earlier = try #require(genesis.ofEarlierReleases)
        #expect(earlier.header(stateRoot: .zero).baseFeePerGas == (form == .cancunOnly ? 1_000_000_000 : nil))
        let chain = ChainStore(MemoryStore())
        let begun = try GenesisState.commit(earlier, into: chain)
        #expect(try GenesisState.commit(genesis, into: chain).hash == begun.hash)
        #expect(try GenesisState.commit(genesis, into: ChainStore(MemoryStore())).hash.description == form.hash)
        #expect(try BesuForm.londonAndPrague.genesis().ofEarlierReleases == nil)
    }
}
