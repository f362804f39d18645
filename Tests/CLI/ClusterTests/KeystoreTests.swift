import Foundation
import StarlingEthCrypto
import StarlingPrimitives
import Testing

@testable import StarlingCommandSupport

@Suite("Keystores")
struct KeystoreTests {
    private static let password = Array("pässword".utf8)
    // Both are from eth-account: Account.encrypt(b"\1" * 32, "pässword", kdf=…, iterations=…).
    private static let scrypt = """
        {"address": "1a642f0E3c3aF545E7AcBD38b07251B3990914F1", "version": 3, "crypto": {"cipher": "aes-128-ctr",
        "cipherparams": {"iv": "d45e3d0e4fae8ccd14b1d40aefbf9503"}, "kdf": "scrypt",
        "ciphertext": "62581ae80e8fc4bc2a2ea14d4c4e8946a481b0a8dd7038f79e5dd500a0211c8e",
        "kdfparams": {"dklen": 32, "n": 16, "r": 8, "p": 1, "salt": "256333a1f79ca7e4f2916e37f6b5ed20"},
        "mac": "4271ae13ea8133793ca84ac99830cbe07a98bbf8a7945d820639651f5a6803dd"}}
        """
    private static let pbkdf2 = """
        {"address": "1a642f0E3c3aF545E7AcBD38b07251B3990914F1", "version": 3, "crypto": {"cipher": "aes-128-ctr",
        "cipherparams": {"iv": "7b8d21a11d62856ee891c5edd14701bc"}, "kdf": "pbkdf2",
        "ciphertext": "78980854afc742bfb31dd3dd02b104383e3c724df1297698d97c3531c0471eb7",
        "kdfparams": {"c": 10, "dklen": 32, "prf": "hmac-sha256", "salt": "13113c91b6e2cd4a9555a8fd1238a468"},
        "mac": "d10f878d3f0795e10d5e8421e3c0cf66cb47475cd01db5a4097a4959068c0411"}}
        """

    @Test(arguments: [scrypt, pbkdf2]) func foreignAndOwnFilesAreRead(text: String) throws {
        let key = try Keystore.decrypt(Array(text.utf8), password: Self.password)
        #expect(key.bytes == [UInt8](repeating: 1, count: 32))
        let own = try Keystore.encrypt(key, password: [1], cost: 16)
        #expect(try Keystore.decrypt(own, password: [1]) == key)
        #expect(throws: SetupError.self) { try Keystore.decrypt(own, password: []) }
    }

    /// The expected keys are from Python's hashlib.scrypt.
    @Test(arguments: [
        (16, 1, 8, "787da94f3fa80f1ef2dd1f92bbc6371618a4966beb3d67b02e64c97c317a3b1d"),
        (1024, 8, 16, "fdbabe1c9d3472007856e7190d01e9fe7c6ad7cbc8237830e77376634b373162"),
    ])
    func scryptVectors(n: Int, r: Int, p: Int, key: String) throws {
        #expect(
            try Hex.encode(PasswordKey.scrypt(Array("password".utf8), salt: Array("NaCl".utf8), n: n, r: r, p: p))
                == key)
    }

    @Test(arguments: [
        (": 16,", ": 17,", "power of two"), (": 16,", ": 1099511627776,", "kdfparams.n"),
        (": 8,", ": 0,", "kdfparams.r"),
        (": 3,", ": 4,", "version 3"), ("128-ctr", "128-cbc", "cipher"), ("scrypt", "argon2", "kdf"),
        ("}}", "", "JSON"),
        ("d45e", "d45f", "address"), ("d45e", "d45e00", "iv"), ("6258", "6259", "damaged"),
    ])
    func aDamagedFileIsRefused(old: String, new: String, word: String) {
        let text = Array(Self.scrypt.replacingOccurrences(of: old, with: new).utf8)
        let error = #expect(throws: SetupError.self) { try Keystore.decrypt(text, password: Self.password) }
        #expect(error?.description.contains(word) == true)
    }
}
