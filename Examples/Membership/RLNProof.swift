import StarlingCrypto
import StarlingP2P

/// A Rate-Limiting Nullifier proof with its verifying key, as a JSON file of decimal strings.
struct RLNProof: Decodable {
    struct Key: Decodable {
        let alpha: [String]
        let beta, gamma, delta, ic: [[String]]
    }

    struct Points: Decodable {
        let a, c: [String]
        let b: [[String]]
    }

    enum CodingKeys: String, CodingKey {
        case key = "verifying_key", points = "proof", inputs = "public_inputs"
    }

    let key: Key
    let points: Points
    var inputs: [String: String]

    /// Whether the proof is valid for its public inputs. A malformed number makes it invalid.
    var isValid: Bool {
        func g1(_ pair: [String]) -> [UInt8] {
            pair.count == 2 ? pair.flatMap { UInt256($0)?.bigEndian.bytes ?? [] } : []
        }
        // The file has the real part first, and EIP-197 the imaginary part.
        func g2(_ pairs: [[String]]) -> [UInt8] { pairs.count == 2 ? pairs.flatMap { g1($0.reversed()) } : [] }
        let names: [String] = ["y", "root", "nullifier", "x", "external_nullifier"]
        let values: [UInt256] = names.compactMap { inputs[$0].flatMap { UInt256($0) } }
        let verifier: Groth16.VerifyingKey = Groth16.VerifyingKey(
            alpha: g1(key.alpha), beta: g2(key.beta), gamma: g2(key.gamma), delta: g2(key.delta), ic: key.ic.map(g1))
        return values.count == names.count
            && verifier.verifies(Groth16.Proof(a: g1(points.a), b: g2(points.b), c: g1(points.c)), inputs: values)
    }
}
