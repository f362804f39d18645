import StarlingChain

/// One node of a QBFT test chain that runs the chequebook. Node 0 is the validator.
struct Devnet {
    static let chainID: UInt64 = Genesis.devnet(period: 1).config.chainID

    /// The node key, which is also the key of a test account.
    let key: PrivateKey
    let configuration: ChainNodeConfiguration
    private let executor: ApplicationExecutor
    private let chain: ChainStore

    /// Accounts 0 to 4 start with a balance of 200, and the others with none.
    init(account: Int, store: any KeyValueStore) throws {
        let validators: [Address] = [DevAccounts.address(0)]
        var genesis: Genesis = Genesis.devnet(signers: validators, period: 1)
        QBFT.configure(&genesis, producers: validators, period: 1)
        try genesis.addApplications(["cheques"])
        let balances: [Address: UInt64] = (0..<5).reduce(into: [:]) { $0[DevAccounts.address($1)] = 200 }
        (key, chain) = (DevAccounts.key(account), ChainStore(store))
        executor = try ApplicationExecutor([Chequebook(openingBalances: balances)], genesis: genesis)
        guard let consensus = QBFT(genesis: genesis, key: account == 0 ? key : nil) else {
            preconditionFailure("the genesis was configured for QBFT")
        }
        configuration = ChainNodeConfiguration(
            key: key, clientID: "cheques", genesis: genesis, networkID: Self.chainID, consensus: consensus,
            executor: executor, advertisedIP: .loopback, udpPort: 0, tcpPort: 0)
    }

    /// Reads values of the chequebook, and this node's nonce, at the head. QBFT blocks are final, so no payment is undone.
    func read(_ keys: [[UInt8]]) throws -> (head: UInt64, nonce: UInt64, values: [[UInt8]: UInt64]) {
        guard let head = try chain.head() else { return (0, 0, [:]) }
        var state: WorldState = try WorldState(after: head.hash, in: chain)
        let values: [[UInt8]: UInt64] = try keys.reduce(into: [:]) { values, key in
            let result = try executor.query("cheques", key, on: &state, in: BlockContext(head.header, author: .zero))
            if case .returned(let text) = result { values[key] = UInt64(String(decoding: text, as: UTF8.self)) }
        }
        return (head.number, try state.account(key.publicKey.address)?.nonce ?? 0, values)
    }

    func transaction(cashing cheque: Cheque, nonce: UInt64) -> Transaction {
        DynamicFeeTransaction(
            chainID: Self.chainID, nonce: nonce, maxPriorityFeePerGas: 2_000_000_000, maxFeePerGas: 30_000_000_000,
            gasLimit: 200_000, to: Address(application: "cheques"), data: cheque.bytes
        ).signed(by: key)
    }
}
