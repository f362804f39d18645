import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRuntime

extension NodeServiceConfiguration {
    /// Adds a metric that is equal on nodes with the same validator key. It is a hash of the private key, so that it doesn't
    /// reveal which validator a node is.
    mutating func addMetric(ofValidatorKey key: PrivateKey) {
        let hash = Keccak256.hash(Array("starling validator key fingerprint".utf8) + key.bytes)
        // A Double holds 48 bits exactly.
        let metric = NamedMetric.gauge(
            "starling_validator_key_fingerprint", "A number that is equal on nodes with the same validator key.",
            Double(hash.prefix64 >> 16))
        taskMetrics = { [others = taskMetrics] in others() + [metric] }
    }
}
