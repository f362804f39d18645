import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import Testing

/// What consensus with the validators of the genesis have in common.
@Suite("Validators of the genesis")
struct GenesisValidatorsTests {
    private func genesis(period: UInt64) throws -> Genesis {
        var genesis = Genesis.devnet()
        let accounts = try (1...4).map { try PrivateKey([UInt8](repeating: $0, count: 32)).publicKey.address }
        External.configure(&genesis, producers: accounts.sorted(), period: period)
        return genesis
    }

    @Test("they are read as they were written, for this consensus alone")
    func reading() throws {
        let genesis = try genesis(period: 2)
        let validators = try #require(GenesisValidators(genesis, title: External.title))
        #expect(validators.accounts.count == 4 && validators.period == 2 && validators.quorum == 3)
        #expect((0...4).map { validators.inTurn($0) } == validators.accounts + [validators.accounts[0]])
        #expect(GenesisValidators(genesis, title: "rotation") == nil)
    }

    @Test(
        "blocks may follow each other at once, and may take a day, but no longer", arguments: [0, 86_400, 86_401, .max])
    func periods(seconds: UInt64) throws {
        #expect((GenesisValidators(try genesis(period: seconds), title: External.title) != nil) == (seconds <= 86_400))
    }

    @Test(arguments: [(3, nil), (5, "set config.external.faultDivisor to 3"), (0, "2 to 7")] as [(UInt64, String?)])
    func aGenesisWithAnotherFaultBoundIsRefused(divisor: UInt64, reason: String?) throws {
        var genesis = try genesis(period: 1)
        genesis.config.sections[External.title]?.numbers["faultDivisor"] = divisor
        let obstacle = External.obstacleOfFaultBound(in: genesis)
        #expect(reason.map { obstacle?.hasSuffix($0) == true } ?? (obstacle == nil))
    }
}
