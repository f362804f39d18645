import Foundation
import StarlingEthCrypto
import StarlingJSONRPC
import StarlingPrimitives

/// A private key that is encrypted with a password: version 3 of the Web3 Secret Storage format, as in go-ethereum.
enum Keystore {
    /// go-ethereum's scrypt parameter n, which needs 256 MiB.
    static let standardCost: Int = 1 << 18
    private static let cipher: String = "aes-128-ctr"
    /// The limit of scrypt's n r p, four times the standard. It bounds the memory to 1 GiB.
    private static let maxScryptWork: Int = 1 << 23
    private static let maxIterations: Int = 1 << 24

    static func encrypt(_ key: PrivateKey, password: [UInt8], cost: Int = standardCost) throws(SetupError) -> [UInt8] {
        let salt = (0..<32).map { _ in UInt8.random(in: 0 ... .max) }
        let iv = (0..<16).map { _ in UInt8.random(in: 0 ... .max) }
        let derived = try PasswordKey.scrypt(password, salt: salt, n: cost, r: 8, p: 1)
        let ciphertext = applyCipher(to: key.bytes, derived: derived, iv: iv)
        func hex(_ bytes: [UInt8]) -> JSON { .string(Hex.encode(bytes)) }
        let parameters: JSON = ["dklen": 32, "n": .number("\(cost)"), "p": 1, "r": 8, "salt": hex(salt)]
        let crypto: JSON = [
            "cipher": .string(cipher), "ciphertext": hex(ciphertext), "cipherparams": ["iv": hex(iv)], "kdf": "scrypt",
            "kdfparams": parameters, "mac": hex(mac(of: ciphertext, derived: derived)),
        ]
        let file: JSON = [
            "address": hex(key.publicKey.address.bytes), "crypto": crypto,
            "id": .string(UUID().uuidString.lowercased()),
            "version": 3,
        ]
        return file.encoded
    }

    static func decrypt(_ text: [UInt8], password: [UInt8]) throws(SetupError) -> PrivateKey {
        let file: JSON
        do { file = try JSONReader.read(text) } catch { throw SetupError("invalid JSON: \(error)") }
        // ethers capitalizes the key: `Crypto`.
        guard file["version"] == .number("3"), let crypto = file["crypto"] ?? file["Crypto"] else {
            throw SetupError("it isn't a keystore of version 3")
        }
        guard crypto["cipher"]?.string == cipher else { throw SetupError("its cipher must be \(cipher)") }
        let iv = try bytes("iv", in: crypto["cipherparams"], count: 1...16)
        let ciphertext = try bytes("ciphertext", in: crypto, count: 1...32)
        let expected = try bytes("mac", in: crypto, count: 32...32)
        let derived = try derive(password, crypto)
        guard constantTimeEqual(mac(of: ciphertext, derived: derived), expected) else {
            throw SetupError("the password is wrong, or the file is damaged")
        }
        // Some writers omit the leading zeros of the IV or the key.
        let secret = applyCipher(to: ciphertext, derived: derived, iv: padded(iv, to: 16))
        guard let key = try? PrivateKey(padded(secret, to: 32)) else {
            throw SetupError("it holds no valid private key")
        }
        // The MAC doesn't cover the IV.
        if let address = file["address"]?.string, Address(hex: address) != key.publicKey.address {
            throw SetupError("its key doesn't match its address, so the file is damaged")
        }
        return key
    }

    private static func derive(_ password: [UInt8], _ crypto: JSON) throws(SetupError) -> [UInt8] {
        let parameters = crypto["kdfparams"]
        func number(_ name: String, _ range: ClosedRange<Int>) throws(SetupError) -> Int {
            guard case .number(let text)? = parameters?[name], let value = Int(text), range.contains(value) else {
                throw SetupError("kdfparams.\(name) must be \(range.lowerBound) to \(range.upperBound)")
            }
            return value
        }
        let salt = try bytes("salt", in: parameters, count: 0...1024)
        // Only the first 32 bytes are used, which don't depend on the length.
        _ = try number("dklen", 32...1024)
        switch crypto["kdf"]?.string {
        case "scrypt":
            let r = try number("r", 1...256)
            let p = try number("p", 1...256)
            let n = try number("n", 2...(maxScryptWork / (r * p)))
            guard n.nonzeroBitCount == 1 else { throw SetupError("kdfparams.n must be a power of two") }
            return try PasswordKey.scrypt(password, salt: salt, n: n, r: r, p: p)
        case "pbkdf2" where parameters?["prf"]?.string == "hmac-sha256":
            return PasswordKey.pbkdf2(password, salt: salt, iterations: try number("c", 1...maxIterations))
        default: throw SetupError("its kdf must be scrypt, or pbkdf2 with hmac-sha256")
        }
    }

    private static func bytes(_ name: String, in object: JSON?, count: ClosedRange<Int>) throws(SetupError) -> [UInt8] {
        guard let text = object?[name]?.string, let bytes = [UInt8](hex: text), count.contains(bytes.count) else {
            throw SetupError("its \(name) is missing or malformed")
        }
        return bytes
    }

    private static func padded(_ bytes: [UInt8], to count: Int) -> [UInt8] {
        [UInt8](repeating: 0, count: count - bytes.count) + bytes
    }

    private static func applyCipher(to bytes: [UInt8], derived: [UInt8], iv: [UInt8]) -> [UInt8] {
        var result = bytes
        var stream = AESCTR(key: Array(derived[..<16]), iv: iv)
        result.withUnsafeMutableBytes { stream.apply($0) }
        return result
    }

    private static func mac(of ciphertext: [UInt8], derived: [UInt8]) -> [UInt8] {
        Keccak256.hash(Array(derived[16...]) + ciphertext).bytes
    }
}
