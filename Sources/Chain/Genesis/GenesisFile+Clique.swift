import StarlingBlocks
import StarlingPrimitives

// Parses Clique's settings, under go-ethereum's and Besu's names, and checks its genesis block.
extension GenesisFile {
    static let besuCliqueMembers = ["blockperiodseconds", "epochlength", "createemptyblocks"]

    static func parseClique(_ clique: GenesisField) throws(GenesisFileError) -> CliqueConfig {
        let (period, epoch) = (try clique.member("period"), try clique.member("epoch"))
        let (besuPeriod, besuEpoch) = (try clique.member("blockperiodseconds"), try clique.member("epochlength"))
        let createsEmptyBlocks = try clique.member("createemptyblocks").optional { (flag) throws(GenesisFileError) in
            try flag.bool()
        }
        var config = CliqueConfig(period: 15)
        if besuPeriod.isPresent {
            config.period = try besuPeriod.uint64(in: 1...UInt64(UInt32.max), "a whole number of seconds, at least 1")
            if period.isPresent, try period.uint64() != config.period {
                throw besuPeriod.invalid("the same as config.clique.period")
            }
        } else if period.isPresent || !besuEpoch.isPresent && createsEmptyBlocks == nil {
            config.period = try period.uint64(
                in: 0...UInt64(UInt32.max), "a whole number of seconds of at most 32 bits")
        }
        for epoch in [epoch, besuEpoch] {
            // As in go-ethereum, 0 stands for the default.
            let blocks = try epoch.optional { (epoch) throws(GenesisFileError) in try epoch.uint64() } ?? 0
            if blocks > 0 { config.epoch = blocks }
        }
        config.createsEmptyBlocks = createsEmptyBlocks ?? true
        return config
    }

    /// Checks the genesis of a Clique chain: its extra data lists the signers (EIP-225).
    static func checkClique(_ genesis: Genesis, _ document: GenesisField) throws(GenesisFileError) {
        guard genesis.config.clique != nil else { return }
        let extraData = try document.member("extraData")
        let signers = genesis.extraData.count - 32 - 65
        guard signers >= Address.byteCount, signers.isMultiple(of: Address.byteCount) else {
            throw extraData.invalid(
                "32 vanity bytes, 20 bytes for each signer (at least one), then 65 bytes when config.clique is set")
        }
        var seen: Set<[UInt8]> = []
        for index in 0..<signers / Address.byteCount {
            let signer = Array(genesis.extraData.dropFirst(32 + index * Address.byteCount).prefix(Address.byteCount))
            guard seen.insert(signer).inserted else {
                throw extraData.invalid("a list without duplicate signers, but 0x\(Hex.encode(signer)) occurs twice")
            }
        }
    }
}
