import Foundation
package import StarlingAdmission
import StarlingCommandSupport
import StarlingFiles
import StarlingPrimitives

/// A credential or a revocation in a file, as one line of hexadecimal digits.
package enum CredentialFile {
    /// The current Unix time in seconds.
    package static var now: UInt64 { UInt64(Date().timeIntervalSince1970) }

    static func credential(at path: String) throws -> Credential {
        try read(path, "an invitation or a stake voucher", Credential.init(encoded:))
    }

    package static func invitation(at path: String) throws -> Invitation {
        try read(path, "an invitation") { (bytes) throws(CredentialError) in
            guard case .invitation(let invitation) = try Credential(encoded: bytes) else { throw .wrongKind }
            return invitation
        }
    }

    /// - Parameter kind: the expected content, for the error message.
    package static func read<Value>(
        _ path: String, _ kind: String, _ decode: ([UInt8]) throws(CredentialError) -> Value
    ) throws -> Value {
        // Mail programs wrap long lines.
        let digits: String = try InputFile.text(path, .credential).bare.filter { !$0.isWhitespace }
        do throws(CredentialError) {
            guard let bytes = [UInt8](hex: digits) else { throw .malformed }
            return try decode(bytes)
        } catch {
            throw SetupError(
                "\(path) is not \(kind): \(error); '\(Program.name) credential' creates such files")
        }
    }

    /// Writes to a new file, or to standard output if `path` is nil. An existing file could be a key, so it is never
    /// overwritten.
    package static func write(_ encoded: [UInt8], to path: String?) throws {
        let text: String = "0x" + Hex.encode(encoded)
        guard let path else { return print(text) }
        try AtomicFile.write((text + "\n").utf8, to: path, replacing: false)
    }
}
