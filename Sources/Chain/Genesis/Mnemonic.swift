import Foundation
import StarlingEthCrypto
import StarlingPrimitives

/// A BIP-39 mnemonic phrase, from which a development chain derives its accounts.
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
        try self.init(counting: tokens.filter { !$0.allSatisfy { $0.isASCII && $0.isNumber } })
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

    /// Throws unless the words are from one BIP-39 word list, and have a valid checksum. Errors name no word, because the
    /// phrase is secret.
    func verify() throws(DevelopmentSetupError) {
        // Some words belong to several languages.
        let readings: [[Int?]] = WordList.all.map { words.map($0.index) }
        let complete: [[Int]] = readings.map { $0.compactMap(\.self) }.filter { $0.count == words.count }
        guard !complete.contains(where: Self.hasValidChecksum) else { return }
        let closest: [Int?]? = readings.min { $0.count { $0 == nil } < $1.count { $0 == nil } }
        if let position = closest?.firstIndex(of: nil) {
            throw DevelopmentSetupError(
                "--mnemonic: word \(position + 1) isn't in the BIP-39 word list; check its spelling")
        }
        throw DevelopmentSetupError("--mnemonic: the BIP-39 checksum is wrong; check the words and their order")
    }

    /// The words encode the entropy, followed by one bit of its SHA-256 hash for every three words.
    private static func hasValidChecksum(_ indices: [Int]) -> Bool {
        let checksumBits: Int = indices.count / 3
        var entropy: [UInt8] = Array(repeating: 0, count: 4 * checksumBits)
        for bit in 0..<8 * entropy.count where indices[bit / 11] >> (10 - bit % 11) & 1 == 1 {
            entropy[bit / 8] |= 0x80 >> (bit % 8)
        }
        let checksum: Int = indices[indices.count - 1] % (1 << checksumBits)
        return checksum == Int(SHA256.hash(entropy).bytes[0]) >> (8 - checksumBits)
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
