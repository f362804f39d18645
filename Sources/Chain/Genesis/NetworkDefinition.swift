package import StarlingBlocks
package import StarlingNodeLists
package import StarlingNodeRecord
package import StarlingPrimitives

/// A network to join: its genesis, bootnodes and node lists.
package struct NetworkDefinition: Hashable, Sendable {
    /// The network's name: `devnet`, or the name of its genesis file or directory.
    package var name: String
    /// The genesis block and its accounts.
    package var genesis: Genesis
    /// The nodes to contact first.
    package var bootnodes: [EnodeURL] = []
    /// The bootnodes' node records. Unlike an enode URL, a record can have both an IPv4 and an IPv6 address.
    var records: [NodeRecord] = []
    /// The network's DNS node lists (EIP-1459).
    package var nodeLists: [NodeListURL] = []
    /// The network id in eth's Status message; by default the chain id.
    package var networkID: UInt64
    /// The expected hashes and fork ids, if the network has an `expected.json`.
    package var expected: ExpectedGenesis?
    /// Warnings about the genesis file, and reports of overridden forks, one sentence each.
    package var notes: [String] = []

    package init(name: String, genesis: Genesis) {
        self.name = name
        self.genesis = genesis
        networkID = genesis.config.chainID
    }

    /// A local test network sealed by `signers`. Equal arguments give the same genesis.
    ///
    /// - Parameter period: seconds between blocks.
    package static func devnet(
        signers: [Address] = [DevAccounts.signer(0)], period: UInt64 = 2
    ) -> NetworkDefinition {
        NetworkDefinition(name: "devnet", genesis: .devnet(signers: signers, period: period))
    }

    /// The genesis as go-ethereum's genesis.json.
    package var genesisJSON: String { GenesisFile.json(genesis) }

    /// Loads a network by name or path.
    ///
    /// The name `devnet` is built in. Any other name, such as `mainnet`, is looked up as a subdirectory of
    /// `$STARLING_GENESIS` if that is set, and then among the networks embedded in the binary. Without that environment
    /// variable, other names are looked up in each directory `Genesis` in or above the working directory and the
    /// executable's directory. A path names a genesis.json, or a directory that contains one.
    ///
    /// - Throws: `unknown`, or the error of one of the files.
    package static func named(_ name: String) throws(NetworkError) -> NetworkDefinition {
        if name == "devnet" { return .devnet() }
        return try NetworkFolder.find(name).load()
    }
}
