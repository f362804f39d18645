import Foundation
import StarlingEthCrypto
import StarlingFiles
import StarlingJSONText
import StarlingPrimitives

/// The choices that are fixed when a development chain is created, because its genesis block or its rules depend on them.
///
/// A data directory stores them in `dev.json`. The file has addresses only, never a mnemonic or a key.
package struct DevelopmentSettings: Hashable, Sendable {
    /// The number of the standard mnemonic's accounts that are funded by default.
    static let defaultAccountCount: Int = 10
    /// The valid code size limits in bytes, as for `contractSizeLimit` in a genesis file.
    static let codeSizeLimits: ClosedRange<Int> = 1...Int(Int32.max)

    private static let defaultAccounts: [Address] =
        (try? Mnemonic.standard.keys(count: defaultAccountCount))?.map(\.publicKey.address) ?? []

    /// The accounts that `--accounts` or `--mnemonic` selected; nil if neither was given.
    var chosenAccounts: [Address]?
    var hasCreate2Factory: Bool = true
    /// The maximum size of a contract's code in bytes; nil for the fork's limit.
    package internal(set) var codeSizeLimit: Int?
    /// The balance of each of the mnemonic's accounts; nil for the default.
    package internal(set) var ether: UInt64?

    /// The defaults for a new chain.
    package init() {}

    /// The mnemonic's accounts that the genesis block funds.
    var fundedAccounts: [Address] { chosenAccounts ?? Self.defaultAccounts }

    private static func path(in directory: String) -> String { directory + "/dev.json" }

    /// Reads the settings of the chain in a data directory. A chain without the file is from a release that had no CREATE2 factory.
    init(directory: String) throws(DevelopmentSetupError) {
        let path: String = Self.path(in: directory)
        hasCreate2Factory = false
        guard FileManager.default.fileExists(atPath: path) else { return }
        let bytes: [UInt8]
        do throws(InputError) { bytes = try InputFile.textBytes(path, .settings) } catch {
            throw DevelopmentSetupError("\(error)")
        }
        guard let json = try? JSONReader.read(bytes), let settings = DevelopmentSettings(json) else {
            throw DevelopmentSetupError("\(path) is damaged; restore it, or use another --datadir")
        }
        self = settings
    }

    private init?(_ json: JSON) {
        guard case .bool(let hasFactory)? = json["create2Factory"] else { return nil }
        hasCreate2Factory = hasFactory
        if let value = json["codeSizeLimit"] {
            guard case .number(let text) = value, let limit = Int(text), Self.codeSizeLimits.contains(limit) else {
                return nil
            }
            codeSizeLimit = limit
        }
        if let value = json["ether"] {
            guard case .number(let text) = value, let ether = UInt64(text) else { return nil }
            self.ether = ether
        }
        if let value = json["accounts"] {
            let addresses: [Address] = (value.array ?? []).compactMap { $0.string.flatMap { Address(hex: $0) } }
            guard addresses.count == value.array?.count else { return nil }
            chosenAccounts = addresses
        }
    }

    func write(to directory: String) throws(DevelopmentSetupError) {
        var members: [JSON.Member] = [JSON.Member("create2Factory", .bool(hasCreate2Factory))]
        if let codeSizeLimit { members.append(JSON.Member("codeSizeLimit", .number(String(codeSizeLimit)))) }
        if let ether { members.append(JSON.Member("ether", .number(String(ether)))) }
        if let chosenAccounts {
            members.append(JSON.Member("accounts", .array(chosenAccounts.map { JSON.string($0.description) })))
        }
        let text: [UInt8] = JSON.object(members).encoded + [UInt8(ascii: "\n")]
        do throws(FileError) { try AtomicFile.write(text, to: Self.path(in: directory)) } catch {
            throw DevelopmentSetupError("\(error)")
        }
    }
}
