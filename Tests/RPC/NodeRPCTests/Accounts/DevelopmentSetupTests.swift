import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestChains
import StarlingTestIO
import StarlingTestVectors
import Testing

@Suite("Accounts and rules of a development chain", .timeLimit(.minutes(3)))
struct DevelopmentSetupTests {
    static let abandon = String(repeating: "abandon ", count: 11) + "about"
    static let anvil = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266"
    static let factory = "0x4e59b44847b379578588920ca78fbf26c0b4956c"

    private static func withDirectory(_ body: (String) throws -> Void) throws {
        let directory = TemporaryDirectory()
        try body(directory.path)
    }

    @Test("the published vectors of BIP-39 and BIP-32")
    func vectors() throws {
        let seed = Hex.encode(ExtendedKey.seed(mnemonic: Self.abandon, passphrase: "TREZOR"))
        #expect(seed.prefix(64) == "c55257c360c07c72029aebc1b53c05ed0362ada38ead3e3e9efa3708e5349553")
        #expect(seed.suffix(64) == "1f09a6987599d18264c1e1c92f2cf141630c7a3c4ab7c81b2f001698e7463b04")
        let path: [UInt32] = [ExtendedKey.hardened, 1, ExtendedKey.hardened + 2, 2, 1_000_000_000]
        let leaf = try ExtendedKey(seed: Array(0..<16)).descendant(at: path)
        #expect(Hex.encode(leaf.key.bytes) == "471b76e389e528d6de6d816857e012c5455051cad6660850e58372a6c3e6e7c8")
    }

    @Test("anvil's accounts follow the node's own, and can sign")
    func defaultAccounts() async throws {
        try await withAccountsChain { client in
            let accounts = try #require(try await client.result("eth_accounts").array).compactMap(\.string)
            #expect(accounts.prefix(10) == (0..<10).map { "\(DevAccounts.address($0))" }[...])
            #expect(accounts.count == 20 && accounts[10] == Self.anvil)
            #expect(accounts.last == "0xa0ee7a142d267c1f36714e4a8f75612f20a79720")
            let receipt = try await client.mined(#"{"from":"\#(Self.anvil)","to":"\#(accounts[0])"}"#)
            #expect(receipt["from"]?.string == Self.anvil)
        }
        // No other chain's node gets a key for an account that its genesis block doesn't fund.
        let keys = try DevelopmentSetup(creating: .init(), in: nil).mnemonicKeys
        let known = KnownAccounts(in: .devnet(), listing: keys)
        #expect(known.addresses.isEmpty && known[keys[0].publicKey.address] == nil)
    }

    @Test("a mnemonic's accounts replace the list")
    func chosenAccounts() async throws {
        try await withAccountsChain(.init(mnemonic: " \(Self.abandon)\n", accountCount: 3)) { client in
            let accounts = try #require(try await client.result("eth_accounts").array).compactMap(\.string)
            #expect(accounts.count == 3 && accounts[0] == "0x9858effd232b4033e47d90003d41ec34ecaeda94")
            for sender in [accounts[2], "\(DevAccounts.address(0))"] {
                #expect(try await client.mined(#"{"from":"\#(sender)","to":"\#(sender)"}"#)["status"]?.string == "0x1")
            }
            #expect(try await client.error("eth_sign", #""\#(Self.anvil)","0x00""#).message == "unknown account")
        }
        let wrong: [DevelopmentSetup.Options] = [
            .init(mnemonic: "test junk"), .init(accountCount: 0), .init(accountCount: 10_001), .init(codeSizeLimit: 0),
        ]
        for options in wrong { #expect(throws: DevelopmentSetupError.self) { try options.validate() } }
    }

    @Test("keyless deployments and the CREATE2 factory work")
    func deployments() async throws {
        try await withAccountsChain { client in
            let gas = 100_000 + TestFork.accountGas
            let creation = LegacyTransaction(nonce: 0, gasPrice: 100_000_000_000, gasLimit: gas, to: nil, data: [0])
            let raw = Hex.encode(creation.signed(by: DevAccounts.key(0), chainID: nil).encoded)
            #expect(try await client.mined(#""0x\#(raw)""#, with: "eth_sendRawTransaction")["status"]?.string == "0x1")
            // The factory takes a salt and init code, here for a contract of one byte.
            let code: [UInt8] = [0x60, 0x01, 0x5f, 0xf3]
            _ = try await client.mined(#"{"to":"\#(Self.factory)","data":"\#(Hash32())\#(Hex.encode(code))"}"#)
            let factory = try #require(Address(hex: Self.factory))
            let hash = Keccak256.hash([0xff] + factory.bytes + Hash32().bytes + Keccak256.hash(code).bytes)
            let address = Hex.encode(hash.bytes.suffix(20))
            #expect(try await client.result("eth_getCode", #""0x\#(address)""#).string == "0x00")
        }
    }

    @Test("the code size limit applies to code and to init code", arguments: [nil, 30_000])
    func codeSizeLimit(limit: Int?) async throws {
        func creation(codeSize: Int, initCodeSize: Int = 8, _ more: String = "") -> String {
            let padding = String(repeating: "00", count: initCodeSize - 5)
            return #"{"data":"0x61\#(String(codeSize, radix: 16))5ff3\#(padding)"\#(more)}"#
        }
        // Under Amsterdam, code of this size costs more than a development block's gas.
        try await withAccountsChain(fork: .osaka, .init(codeSizeLimit: limit)) { client in
            let size = limit ?? 24_576
            let receipt = try await client.mined(creation(codeSize: size, initCodeSize: 2 * size))
            let address = try #require(receipt["contractAddress"]?.string)
            #expect(try await client.result("eth_getCode", #""\#(address)""#).bytes?.count == size)
            let tooLarge = try await client.error("eth_sendTransaction", creation(codeSize: size + 1))
            #expect(tooLarge.message.contains("max code size exceeded"))
            // Without a gas limit the estimation rejects it, and with one the pool.
            for gas in ["", #","gas":"0xf00000""#] {
                let request = creation(codeSize: size, initCodeSize: 2 * size + 1, gas)
                #expect(try await client.error("eth_sendTransaction", request).message.contains("max initcode size"))
            }
        }
    }

    @Test("a data directory keeps its settings")
    func storedSettings() throws {
        try Self.withDirectory { path in
            let options = DevelopmentSetup.Options(mnemonic: Self.abandon, accountCount: 3, codeSizeLimit: 30_000)
            let created = try DevelopmentSetup(creating: options, in: path)
            let opened = try DevelopmentSetup(opening: .init(mnemonic: Self.abandon), in: path)
            #expect(opened.settings == created.settings && opened.listedKeys == created.listedKeys)
            #expect(try !String(contentsOfFile: path + "/dev.json", encoding: .utf8).contains("abandon"))
            let conflicts: [(DevelopmentSetup.Options, String)] = [
                (.init(), "--mnemonic"), (.init(mnemonic: Self.abandon, accountCount: 4), "--accounts"),
                (.init(mnemonic: Self.abandon, codeSizeLimit: 40_000), "--code-size-limit"),
            ]
            for (options, name) in conflicts {
                let error = #expect(throws: DevelopmentSetupError.self) {
                    try DevelopmentSetup(opening: options, in: path)
                }
                #expect(error?.description.hasPrefix(name) == true)
            }
            try "{}".write(toFile: path + "/dev.json", atomically: true, encoding: .utf8)
            #expect(throws: DevelopmentSetupError.self) { try DevelopmentSetup(opening: options, in: path) }
        }
    }

    @Test("a data directory without settings keeps the genesis state of the release that created it")
    func earlierRelease() throws {
        try Self.withDirectory { path in
            let setup = try DevelopmentSetup(opening: .init(), in: path)
            let genesis = Genesis.development(chainID: 13_370, timestamp: 0, fork: .osaka, settings: setup.settings)
            // The state root of block 0, as `starling dev` reported it before chains had the CREATE2 factory.
            #expect(
                "\(try GenesisState.block(of: genesis).header.stateRoot)"
                    == "0x5e28368cfb4309329093232bb1db622b9be855d2585c0deea189cb6931c11cd9")
        }
    }

    @Test("anvil's and Hardhat's fork names")
    func forkNames() {
        let names: [String: Fork] = ["latest": .newest, "Paris": .london, "muirGlacier": .istanbul, "Cancun": .cancun]
        for (name, fork) in names { #expect(Fork(developmentName: name) == fork) }
        #expect(Fork(developmentName: "homestead") == nil)
    }

    @Test func aTypedMnemonicFundsItsAccountsAndAStoredChainKeepsItsOwn() throws {
        let words = [String](repeating: "test", count: 11) + ["junk"]
        let plain = words.joined(separator: " ")
        let numbered = words.enumerated().map { "\($0 + 1). \($1)" }.joined(separator: "\n")
        var recipe = GenesisRecipe()
        for phrase in [words.joined(separator: ","), "\u{feff}" + plain, "“\(plain).”", numbered, plain.capitalized] {
            recipe.mnemonic = phrase
            #expect("\(try recipe.mnemonicKeys()[0].publicKey.address)" == Self.anvil)
        }
        let path = [ExtendedKey.hardened + 44, ExtendedKey.hardened + 60, ExtendedKey.hardened, 0, 0]
        let stored = try ExtendedKey(seed: ExtendedKey.seed(mnemonic: plain.capitalized)).descendant(at: path).key
            .publicKey.address
        #expect(try recipe.mnemonicKeys(storedFirst: stored)[0].publicKey.address == stored)
    }

    @Test(
        arguments: [
            ("legal winner thank year wave sausage worth useful legal winner thank yellow", nil),
            (String(repeating: "zoo ", count: 17) + "when", nil), (String(repeating: "zoo ", count: 23) + "vote", nil),
            (String(repeating: "あいこくしん\u{3000}", count: 11) + "あおぞら", nil),
            (String(repeating: "ábaco ", count: 11) + "abierto", nil), ("一 的 的 的 的 的 的 的 的 的 的 上", nil),
            (String(repeating: "test ", count: 12), "checksum"), (String(repeating: "zoo ", count: 24), "checksum"),
            ("legal winner thank year wave sausage worth useful legal winner yellow thank", "checksum"),
            (String(repeating: "test ", count: 10) + "tset junk", "word 11"),
        ] as [(String, String?)])
    func aNewChainNeedsAValidMnemonicAndAStoredOneDoesNot(phrase: String, problem: String?) throws {
        var recipe = GenesisRecipe()
        recipe.mnemonic = phrase
        guard let problem else { return #expect(try recipe.mnemonicKeys().count == 10) }
        let error = #expect(throws: DevelopmentSetupError.self) { try recipe.mnemonicKeys() }
        #expect(error?.description.contains(problem) == true)
        let path = [ExtendedKey.hardened + 44, ExtendedKey.hardened + 60, ExtendedKey.hardened, 0, 0]
        let seed = ExtendedKey.seed(mnemonic: phrase.split(separator: " ").joined(separator: " "))
        let stored = try ExtendedKey(seed: seed).descendant(at: path).key.publicKey.address
        for typed in [phrase, phrase.capitalized] {
            recipe.mnemonic = typed
            #expect(try recipe.mnemonicKeys(storedFirst: stored)[0].publicKey.address == stored)
        }
    }
}
