import StarlingBlocks
package import StarlingEthCrypto
import StarlingPrimitives

/// The accounts and rules of one run of a development chain: the user's options, reconciled with the chain's data directory.
package struct DevelopmentSetup: Sendable {
    /// The options of `starling dev` that affect the genesis block or the rules. Nil means that an option wasn't given.
    package struct Options: Sendable {
        package var mnemonic: String?
        package var accountCount: Int?
        package var codeSizeLimit: Int?
        package var ether: UInt64?
        package var derivationPath: String?

        var choosesAccounts: Bool { mnemonic != nil || accountCount != nil || derivationPath != nil }

        package init(mnemonic: String? = nil, accountCount: Int? = nil, codeSizeLimit: Int? = nil) {
            (self.mnemonic, self.accountCount, self.codeSizeLimit) = (mnemonic, accountCount, codeSizeLimit)
        }

        /// Checks each option on its own, without comparing it to a stored chain.
        package func validate() throws(DevelopmentSetupError) {
            if let mnemonic, (try? Mnemonic(literal: mnemonic)) == nil { _ = try Mnemonic(mnemonic) }
            _ = try Mnemonic.path(derivationPath)
            if let accountCount, !(1...DevelopmentSetup.maxAccounts).contains(accountCount) {
                throw DevelopmentSetupError("--accounts: choose a number from 1 to \(DevelopmentSetup.maxAccounts)")
            }
            if let codeSizeLimit, !DevelopmentSettings.codeSizeLimits.contains(codeSizeLimit) {
                throw DevelopmentSetupError(
                    "--code-size-limit: choose a number of bytes from 1 to \(DevelopmentSettings.codeSizeLimits.upperBound)"
                )
            }
        }
    }

    private static let maxAccounts: Int = 10_000

    package let settings: DevelopmentSettings
    /// The keys of the mnemonic's accounts.
    package let mnemonicKeys: [PrivateKey]
    /// Whether the user selected accounts. `eth_accounts` then returns only those, as in anvil.
    package let hasChosenAccounts: Bool

    /// The keys of the accounts that `eth_accounts` returns, in its order.
    package var listedKeys: [PrivateKey] { hasChosenAccounts ? mnemonicKeys : DevAccounts.funded + mnemonicKeys }

    /// Sets up a new chain.
    ///
    /// - Parameter directory: the data directory, in which the settings are stored; nil for a chain in memory.
    package init(creating options: Options, in directory: String?) throws(DevelopmentSetupError) {
        mnemonicKeys = try Self.keys(options)
        hasChosenAccounts = options.choosesAccounts
        var settings: DevelopmentSettings = DevelopmentSettings()
        settings.codeSizeLimit = options.codeSizeLimit
        settings.ether = options.ether
        if hasChosenAccounts { settings.chosenAccounts = mnemonicKeys.map(\.publicKey.address) }
        if let directory { try settings.write(to: directory) }
        self.settings = settings
    }

    /// Sets up the existing chain of a data directory.
    ///
    /// - Throws: if an option contradicts the chain's genesis block or rules.
    package init(opening options: Options, in directory: String) throws(DevelopmentSetupError) {
        settings = try DevelopmentSettings(directory: directory)
        let funded: [Address] = settings.fundedAccounts
        mnemonicKeys = try Self.keys(options, defaultCount: funded.count, storedFirst: funded.first)
        hasChosenAccounts = options.choosesAccounts || settings.chosenAccounts != nil
        let created: String = "the chain in \(directory) was created with"
        guard mnemonicKeys.first?.publicKey.address == funded.first else {
            throw DevelopmentSetupError(
                "--mnemonic: \(created) another mnemonic or --derivation-path, which isn't stored; pass that, or use another --datadir"
            )
        }
        guard mnemonicKeys.count <= funded.count else {
            throw DevelopmentSetupError(
                "--accounts \(mnemonicKeys.count): \(created) \(funded.count) accounts; remove --accounts, or use another --datadir"
            )
        }
        if let ether = options.ether, ether != settings.ether ?? 10_000 {
            throw DevelopmentSetupError(
                "--balance \(ether): \(created) another balance; remove --balance, or use another --datadir")
        }
        if let limit = options.codeSizeLimit, limit != settings.codeSizeLimit {
            let stored: String = settings.codeSizeLimit.map { "a limit of \($0) bytes" } ?? "the default limit"
            throw DevelopmentSetupError(
                "--code-size-limit \(limit): \(created) \(stored); remove --code-size-limit, or use another --datadir")
        }
    }

    /// - Parameter storedFirst: the first funded account of an existing chain.
    static func keys(
        _ options: Options, defaultCount: Int = DevelopmentSettings.defaultAccountCount, storedFirst: Address? = nil
    ) throws(DevelopmentSetupError) -> [PrivateKey] {
        try options.validate()
        if let storedFirst, options.derivationPath == nil, let phrase = options.mnemonic,
            let literal = try? Mnemonic(literal: phrase),
            try literal.keys(count: 1).first?.publicKey.address == storedFirst
        {
            return try literal.keys(count: options.accountCount ?? defaultCount)
        }
        let mnemonic: Mnemonic = if let phrase = options.mnemonic { try Mnemonic(phrase) } else { .standard }
        let keys: [PrivateKey] = try mnemonic.keys(
            count: options.accountCount ?? defaultCount, below: options.derivationPath)
        // An existing chain may fund the accounts of an invalid phrase.
        if options.mnemonic != nil, keys.first?.publicKey.address != storedFirst { try mnemonic.verify() }
        return keys
    }
}

/// A reason why a development chain can't start with the given options.
package struct DevelopmentSetupError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
