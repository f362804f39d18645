import Foundation
package import StarlingEthCrypto
import StarlingFiles
import StarlingPrimitives

/// A private key in a file: 64 hexadecimal digits, like go-ethereum's nodekey, or a `Keystore`.
package enum KeyFile {
    /// Reads a key for a command without `--password`.
    package static func read(_ path: String) throws -> PrivateKey {
        try parse(text(of: path), from: "the key file \(path)")
    }

    package static func read(_ path: String, password: [UInt8]?) throws -> PrivateKey {
        let text = try text(of: path)
        return try decrypt(text, of: path, password: password) ?? parse(text, from: "the key file \(path)")
    }

    /// Returns nil if the text isn't a keystore.
    private static func decrypt(_ text: String, of path: String, password: [UInt8]?) throws(SetupError) -> PrivateKey? {
        guard text.bare.hasPrefix("{") else { return nil }
        guard let password else {
            throw SetupError("the key file \(path) is an encrypted keystore; add --password FILE")
        }
        do { return try Keystore.decrypt(Array(text.utf8), password: password) } catch {
            throw SetupError("the keystore \(path) can't be decrypted: \(error)")
        }
    }

    private static func text(of path: String) throws -> String {
        let text: String
        do throws(InputError) {
            text = try InputFile.text(path, .key)
        } catch {
            guard error.isMissing else { throw error }
            throw SetupError(
                "the key file \(path) doesn't exist; create it with '\(Program.name) key generate \(path)'")
        }
        return text
    }

    package static func parse(_ text: String, from source: String) throws(SetupError) -> PrivateKey {
        guard let key = try? PrivateKey(hex: text.bare) else {
            let isKeystore = text.bare.hasPrefix("{")
            throw SetupError(
                "\(source) is not a private key, which has 64 hexadecimal digits"
                    + (isKeystore ? "; it looks like an encrypted keystore file, which this option doesn't accept" : "")
            )
        }
        return key
    }

    /// Writes a file that only its owner can read, atomically. Fails if the file exists.
    package static func write(_ key: PrivateKey, to path: String, password: [UInt8]? = nil) throws {
        guard password != [] else {
            throw SetupError("the first line of the --password file is empty; write a password there")
        }
        let content =
            try password.map { password throws(SetupError) in try Keystore.encrypt(key, password: password) }
            ?? Array(Hex.encode(key.bytes).utf8)
        do throws(FileError) {
            try AtomicFile.write(content + [0x0a], to: path, mode: 0o600, replacing: false)
        } catch {
            throw SetupError("\(error)")
        }
    }

    /// The directory that stores a key file; nil for a stream, and for a file that is mounted by itself.
    package static func directory(of path: String) -> String? {
        let real = UserPath(path).resolvingLinks
        let type = (try? FileManager.default.attributesOfItem(atPath: real))?[.type] as? FileAttributeType
        let mounts = (try? String(contentsOfFile: "/proc/self/mounts", encoding: .utf8)) ?? ""
        let isStream = ["-", "/dev/stdin"].contains(path) || path.hasPrefix("/dev/fd/") || type != .typeRegular
        return isStream || mounts.contains(" \(real.replacing(" ", with: #"\040"#)) ") ? nil : UserPath(path).directory
    }

    /// Reads the node's key from a file, and generates it if the file doesn't exist.
    ///
    /// - Parameter work: the minimum proof of work of a new node id, in bits.
    package static func readOrMake(_ path: String, work: Int = 0, password: [UInt8]? = nil) throws -> PrivateKey {
        let text: String
        do throws(InputError) {
            text = try InputFile.text(path, .key)
        } catch {
            guard error.isMissing else { throw error }
            let key = NodeIDWork.makeKey(work: work)
            try write(key, to: path)
            return key
        }
        if let key = try decrypt(text, of: path, password: password) { return key }
        do {
            return try parse(text, from: "the key file \(path)")
        } catch {
            throw SetupError(
                text.isEmpty
                    ? "the node's key file \(path) is empty; remove it, and the next start generates a new key"
                    : "the node's key file \(path) is not a private key (64 hexadecimal digits). "
                        + "Restore it from a backup, or remove it, and the next start generates a new key and node ID")
        }
    }
}

extension String {
    /// The text without surrounding whitespace and quotes, for a file that contains a single value.
    package var bare: String {
        trimmingCharacters(in: .whitespacesAndNewlines.union(CharacterSet(charactersIn: "\"'")))
    }
}
