import StarlingBlocks
import StarlingEthCrypto
import StarlingGenesis
import StarlingPrimitives

/// The text that `starling dev` prints when it is ready. Scripts wait for its first line.
struct DevIntroduction {
    /// The maximum number of the mnemonic's accounts to print. The whole text must fit into a pipe that nobody reads.
    private static let maxAccounts: Int = 100

    let command: DevCommand
    let setup: DevelopmentSetup
    let genesis: Genesis

    /// - Parameter now: the chain's time, in seconds since the Unix epoch.
    func text(url: String, now: UInt64) -> String {
        var facts: [String] = ["chain id \(genesis.config.chainID)", genesis.forkSummary(at: now)]
        if let limit = setup.settings.codeSizeLimit { facts.append("code size limit \(limit) bytes") }
        let schedule = command.blockTime == 0 ? "a block for each transaction" : "a block every \(command.blockTime) s"
        facts.append(command.noMining ? "blocks on request" : schedule)
        facts.append(command.datadir.map { "kept in \($0)" } ?? "in memory")
        var lines: [String] = ["JSON-RPC \(url)", facts.joined(separator: ", ")]
        if case let ignored = command.anvil.ignored, !ignored.isEmpty {
            lines.append("ignored, because all history and traces are available: \(ignored.joined(separator: ", "))")
        }
        let warning: String = "THESE KEYS ARE PUBLIC: never send anything of value to them."
        if !setup.hasChosenAccounts {
            lines += ["", "Accounts with 1,000,000 test ether each. \(warning)"] + DevAccounts.funded.map(Self.line)
        }
        let ether: String = setup.settings.ether?.description ?? "10,000"
        let heading: String =
            command.setupOptions.mnemonic == nil
                || setup.mnemonicKeys.prefix(1).map(\.publicKey.address).contains(where: NetworkDefinition.isPublic)
            ? "Accounts of anvil's and Hardhat's mnemonic, with \(ether) test ether each. \(warning)"
            : "Accounts of --mnemonic, with \(ether) test ether each. Anyone who can connect can sign with these keys."
        lines += ["", heading] + setup.mnemonicKeys.prefix(Self.maxAccounts).map(Self.line)
        let hidden: Int = setup.mnemonicKeys.count - Self.maxAccounts
        if hidden > 0 { lines.append("  and \(hidden) more, which eth_accounts lists") }
        return lines.joined(separator: "\n")
    }

    private static func line(_ key: PrivateKey) -> String {
        "  \(key.publicKey.address.checksummed)  0x\(Hex.encode(key.bytes))"
    }
}
