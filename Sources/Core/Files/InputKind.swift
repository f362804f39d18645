/// A kind of input file: its name in error messages, and a size limit that is far above any legitimate use.
package struct InputKind: Hashable, Sendable {
    /// The name in error messages, with its article: `the key file`.
    package let name: String
    /// The maximum size in bytes, after decompression.
    package let maxBytes: Int

    /// Whether the file is a JSON object, and so must begin with a brace.
    let isJSON: Bool

    /// Whether compressed input is decompressed rather than refused.
    let mayBeCompressed: Bool

    private init(_ name: String, maxBytes: Int, isJSON: Bool = false, mayBeCompressed: Bool = false) {
        self.name = name
        self.maxBytes = maxBytes
        self.isJSON = isJSON
        self.mayBeCompressed = mayBeCompressed
    }

    /// A private key, or the secret of the Engine API: 64 digits.
    package static let key = InputKind("the key file", maxBytes: 64 << 10)
    package static let secret = InputKind("the JWT secret file", maxBytes: 64 << 10)
    package static let password = InputKind("the password file", maxBytes: 64 << 10)
    /// An invitation, a stake voucher or a revocation.
    package static let credential = InputKind("the credential file", maxBytes: 64 << 10)
    package static let allowlist = InputKind("the allowlist", maxBytes: 32 << 20)
    /// A genesis.json. Mainnet's, with 8,893 accounts, has 0.7 MB.
    package static let genesis = InputKind("the genesis file", maxBytes: 256 << 20, isJSON: true)
    /// The expected.json next to a genesis file.
    package static let expectation = InputKind("the file", maxBytes: 1 << 20, isJSON: true)
    /// Enode URLs, node records and node lists. The largest list in DNS has 50,000 records of at most 404 characters.
    package static let nodes = InputKind("the node list", maxBytes: 64 << 20)
    package static let peerDatabase = InputKind("the peer database", maxBytes: 64 << 20)
    /// The limit is above that of `Metainfo`, whose error message is more precise.
    package static let torrent: InputKind = InputKind("the torrent file", maxBytes: 32 << 20)
    package static let zone = InputKind("the zone file", maxBytes: 128 << 20)
    package static let scenario = InputKind("the scenario", maxBytes: 1 << 20)
    package static let settings = InputKind("the configuration file", maxBytes: 1 << 20)
    package static let reputationTable = InputKind("the reputation table", maxBytes: 1 << 20)
    /// A report of the simulator.
    package static let report = InputKind("the report", maxBytes: 256 << 20, isJSON: true)
    /// All accounts of a state as JSON.
    package static let state = InputKind("the state file", maxBytes: 16 << 30, isJSON: true, mayBeCompressed: true)
    /// Blocks are read one at a time, so the size limit applies to each block instead.
    package static let blocks = InputKind("the block file", maxBytes: .max, mayBeCompressed: true)
    /// A recording of a node's run, which is read one entry at a time.
    package static let record = InputKind("the recording", maxBytes: .max, mayBeCompressed: true)
}
