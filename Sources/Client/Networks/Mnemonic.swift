import EthCrypto
import Foundation

/// A BIP-39 mnemonic phrase, from which a development chain derives its accounts.
///
/// The words aren't looked up in a word list, so every language works, but the checksum isn't verified.
struct Mnemonic {
    /// The default mnemonic of anvil, Hardhat and eth-ape.
    static let standard: Mnemonic = Mnemonic(words: [Substring](repeating: "test", count: 11) + ["junk"])

    private let words: [Substring]

    private init(words: [Substring]) { self.words = words }

    /// Parses a phrase, ignoring case, punctuation, invisible characters and list numbering, which no BIP-39 word has.
    init(_ phrase: String) throws(DevelopmentSetupError) {
        let visible = phrase.decomposedStringWithCompatibilityMapping.unicodeScalars.filter {
            $0.properties.generalCategory != .format
        }
        let tokens = String(visible).lowercased().split { !$0.isLetter && !$0.isNumber }
        try self.init(counting: tokens.filter { !$0.allSatisfy(\.isNumber) })
    }

    /// Takes the words without that cleanup, as releases up to 0ddab948 did. Chains that they created fund the accounts
    /// derived this way.
    init(literal phrase: String) throws(DevelopmentSetupError) {
        try self.init(counting: phrase.decomposedStringWithCompatibilityMapping.split(whereSeparator: \.isWhitespace))
    }

    private init(counting words: [Substring]) throws(DevelopmentSetupError) {
        self.init(words: words)
        guard [12, 15, 18, 21, 24].contains(words.count) else {
            throw DevelopmentSetupError(
                "--mnemonic: a BIP-39 phrase has 12, 15, 18, 21 or 24 words, but this one has \(words.count)")
        }
    }

    /// Parses a BIP-32 path; nil stands for that of Ethereum's accounts (BIP-44).
    static func path(_ text: String?) throws(DevelopmentSetupError) -> [UInt32] {
        let parts: [Substring] = (text ?? "m/44'/60'/0'/0").split(separator: "/")
        let indices: [UInt32] = parts.dropFirst().compactMap { part in
            let isHardened: Bool = part.hasSuffix("'") || part.hasSuffix("h")
            guard let index = UInt32(part.dropLast(isHardened ? 1 : 0)), index < ExtendedKey.hardened else {
                return nil
            }
            return isHardened ? ExtendedKey.hardened + index : index
        }
        guard parts.first == "m", indices.count == parts.count - 1, indices.count <= 255 else {
            throw DevelopmentSetupError("--derivation-path: use a BIP-32 path such as m/44'/60'/0'/0")
        }
        return indices
    }

    /// Returns the keys of the first children of a path, by default m/44'/60'/0'/0/i.
    func keys(count: Int, below path: String? = nil) throws(DevelopmentSetupError) -> [PrivateKey] {
        let path: [UInt32] = try Self.path(path)
        do throws(CryptoError) {
            let master: ExtendedKey = try ExtendedKey(seed: ExtendedKey.seed(mnemonic: words.joined(separator: " ")))
            let parent: ExtendedKey = try master.descendant(at: path)
            var keys: [PrivateKey] = []
            for index in 0..<count { keys.append(try parent.descendant(at: [UInt32(index)]).key) }
            return keys
        } catch {
            throw DevelopmentSetupError("--mnemonic: the phrase yields an invalid key; use another phrase")
        }
    }
}
