import ArgumentParser
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingNodeRecord
package import StarlingPrimitives

/// Parses the ways in which users name a key.
package enum KeyName {
    /// Parses a public key, an enode URL with or without a host, or an ENR.
    static func publicKey(_ text: String) -> PublicKey? {
        (try? EnodeURL(text).publicKey) ?? (try? NodeReference(text).publicKey)
            ?? PublicKey(hex: text).flatMap { (try? $0.validated()) == nil ? nil : $0 }
    }

    /// Parses an address, or anything that `publicKey` accepts. The error doesn't repeat the text, which may be a private key.
    package static func address(_ text: String, _ option: String) throws -> Address {
        guard let address = Address(hex: text) ?? publicKey(text)?.address else {
            throw ValidationError(
                "\(option): use an address, a public key or an enode URL; '\(Program.name) key show FILE' prints a key's address"
            )
        }
        return address
    }
}
