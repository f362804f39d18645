import StarlingCommandSupport
import StarlingNodeRecord
import StarlingPrimitives

/// An entry of an allowlist: a node or a sender account.
protocol AllowlistEntry: Hashable, Sendable, CustomStringConvertible {
    /// The word in Besu's keys, methods and errors: `node` or `account`.
    static var noun: String { get }
    /// The option that names the file.
    static var option: String { get }
    /// The beginning of an entry, for messages.
    static var example: String { get }

    static func parseEntry(_ text: String) throws(SetupError) -> Self
}

extension AllowlistEntry {
    /// The key in Besu's permissions file, and its former name.
    static var fileKeys: [String] { ["\(noun)s-allowlist", "\(noun)s-whitelist"] }
}

extension EnodeURL: AllowlistEntry {
    static let noun: String = "node"
    static let option: String = "--allowlist"
    static let example: String = "enode://…"

    static func parseEntry(_ text: String) throws(SetupError) -> EnodeURL {
        do { return try EnodeURL(text) } catch { throw SetupError("invalid enode URL: \(error)") }
    }
}

extension Address: AllowlistEntry {
    static let noun: String = "account"
    static let option: String = "--accounts-allowlist"
    static let example: String = "0x…"

    static func parseEntry(_ text: String) throws(SetupError) -> Address {
        guard let address = Address(hex: text) else { throw SetupError("invalid address: use 40 hexadecimal digits") }
        return address
    }
}
