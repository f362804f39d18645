import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTestKernel
import Synchronization
import Testing

/// What a node does about transactions that it can't execute, or whose senders it doesn't know; and about blobs.
@Suite("Rules: transactions that are only relayed")
struct RelayRuleTests {
    /// A chain with all forks up to Osaka, whose blocks are decided elsewhere. The signer of other tests has the funds.
    private static func genesis() throws -> Genesis {
        var genesis = try Forge.genesis()
        genesis.config.clique = nil
        let start = genesis.timestamp
        (genesis.config.shanghaiTime, genesis.config.cancunTime) = (start, start)
        (genesis.config.pragueTime, genesis.config.osakaTime) = (start, start)
        return genesis
    }

    private static func stage(_ change: (inout EthConfiguration) -> Void = { _ in }) throws -> Stage {
        var stage = try Stage(genesis()) {
            $0.chain.executor = nil
            change(&$0.chain)
        }
        for peer in 1...3 { try stage.join(peer, sharing: [Stage.eth71]) }
        stage.clear()
        return stage
    }

    /// A call of a contract, by an account without money.
    private static func call(_ nonce: UInt64, by key: PrivateKey? = nil) throws -> Transaction {
        LegacyTransaction(
            nonce: nonce, gasPrice: 10_000_000_000, gasLimit: 100_000, to: Address(), value: 1, data: [1, 2, 3, 4]
        ).signed(by: try key ?? Stage.key(60), chainID: 7)
    }

    private static func announced(to peer: Int, _ stage: Stage) -> [Hash32] {
        stage.eth(to: peer).flatMap { message -> [Hash32] in
            if case .newPooledTransactionHashes(let announcements) = message { announcements.hashes } else { [] }
        }
    }

    @Test("with a state but without an EVM, nonce and balance decide, not what the transaction does")
    func withState() throws {
        var stage = try Self.stage()
        stage.submit(try Self.call(0, by: Forge.signer()), ticket: 1)
        stage.submit(try Self.call(0), ticket: 2)
        #expect(try stage.answers[1]?.get() == Self.call(0, by: Forge.signer()).hash)
        #expect(throws: PoolError.self) { try stage.answers[2]?.get() }
        #expect(stage.node.ethNode.status.pendingCount == 1)
    }

    @Test("without a state, what breaks no rule is announced, and never sent unasked")
    func withoutState() throws {
        var stage = try Self.stage { $0.accounts = { _, _ in nil } }
        let transaction = try Self.call(5)
        stage.say(.transactions(EncodedList([transaction])), by: 1)
        stage.submit(try Self.call(6), ticket: 1)
        stage.run(for: .seconds(1))
        #expect(try stage.answers[1]?.get() == Self.call(6).hash)
        #expect(Self.announced(to: 2, stage) == [transaction.hash, try Self.call(6).hash])
        #expect(!stage.ids(to: 2).contains(.transactions) && !stage.ids(to: 3).contains(.transactions))
        let status = stage.node.ethNode.status
        #expect(status.pendingCount == 0 && status.queuedCount == 2)
        // What can never be valid isn't passed on.
        stage.say(.transactions(EncodedList([try Forge.transfer(0, chainID: 99)])), by: 1)
        #expect(stage.offences(of: 1) == [.invalidTransaction])
        stage.say(.getPooledTransactions(requestID: 1, [transaction.hash]), by: 2)
        #expect(stage.ids(to: 2).last == .pooledTransactions)
    }

    @Test("the state of an old head says nothing about today's accounts")
    func oldHead() throws {
        var genesis = try Self.genesis()
        genesis.timestamp -= 10_000
        var stage = try Stage(genesis) { $0.chain.executor = nil }
        stage.submit(try Self.call(0), ticket: 1)
        #expect(try stage.answers[1]?.get() == Self.call(0).hash)
        #expect(stage.node.ethNode.status.queuedCount == 1)
    }

    @Test("once accounts are known, what was only relayed is checked")
    func stateArrives() throws {
        final class Known: Sendable { let value = Mutex(false) }
        let known = Known()
        var stage = try Self.stage {
            $0.accounts = { known.value.withLock { $0 } ? WorldState.accounts(of: $0, in: $1) : nil }
        }
        let signer = try Forge.signer()
        for transaction in [try Self.call(0), try Self.call(0, by: signer)] {
            stage.say(.transactions(EncodedList([transaction])), by: 1)
        }
        #expect(stage.node.ethNode.status.queuedCount == 2 && stage.node.ethNode.status.pendingCount == 0)
        known.value.withLock { $0 = true }
        stage.say(.transactions(EncodedList([try Self.call(1, by: signer)])), by: 1)
        #expect(stage.node.ethNode.status.queuedCount == 0 && stage.node.ethNode.status.pendingCount == 2)
    }

    /// As go-ethereum: 0x10 for a message that decodes and breaks a rule.
    @Test("which messages end the session, and with what reason")
    func disconnects() throws {
        let transaction = try Forge.transfer(0)
        let blob = try Blobs.transaction(1).transaction
        let rows: [(String, EthMessage)] = [
            ("a response to no request", .pooledTransactions(requestID: 9, EncodedList([PooledTransaction]()))),
            ("a transaction twice", .transactions(EncodedList([transaction, transaction]))),
            ("too many", .transactions(EncodedList(encoded: [[UInt8]](repeating: [0x80], count: 5_001)))),
            ("an unasked blob transaction", .transactions(EncodedList([blob]))),
        ]
        for (name, message) in rows {
            var stage = try Self.stage()
            stage.say(message, by: 1)
            #expect(stage.closed == [Stage.connection(1): .subprotocolError], "\(name)")
        }
    }

    // MARK: Blobs

    @Test("eth/72 is offered if blobs can be verified")
    func offer() throws {
        let rows: [((inout EthConfiguration) -> Void, Int)] = [
            ({ _ in }, 5), ({ $0.blobVerifier = Blobs.Verifier() }, 5), ({ $0.blobVerifier = nil }, 4),
        ]
        for (configure, versions) in rows {
            let stage = try Self.stage(configure)
            let names = stage.node.localHello.capabilities.map(\.name)
            #expect(names.count { $0.name == "eth" } == versions)
            #expect(stage.node.ethNode.configuration.capabilities.prefix(versions) == names.prefix(versions))
        }
    }

    /// Peer 1 announces and has to send; 2 is told.
    private func fetch(
        _ transaction: PooledTransaction, cells: (PooledTransaction) -> [ArraySlice<UInt8>]
    ) throws -> Stage {
        var stage = try Stage(Self.genesis()) {
            $0.chain.executor = nil
            $0.chain.blobVerifier = Blobs.Verifier()
        }
        for peer in 1...2 { try stage.join(peer, sharing: [Stage.eth72]) }
        let version = try #require(EthVersion.offered(withCells: true).last)
        stage.say(
            .newPooledTransactionHashes(
                TransactionAnnouncements([.init(transaction, version: version)], cells: .all)), by: 1)
        for case .getPooledTransactions(let id, _) in stage.eth(to: 1) {
            stage.say(
                .pooledTransactions(requestID: id, EncodedList(encoded: [version.item(transaction)])), by: 1)
        }
        for case .getCells(let id, let request) in stage.eth(to: 1) {
            let response = CellsResponse(hashes: request.hashes, groups: [cells(transaction)], cells: request.cells)
            stage.say(.cells(requestID: id, response), by: 1)
        }
        stage.run(for: .seconds(1))
        return stage
    }

    @Test("blobs are verified, and then announced")
    func blobs() throws {
        let transaction = try Blobs.transaction(3)
        var stage = try fetch(transaction) { transaction in
            let blobs = transaction.sidecar?.blobs ?? []
            return blobs.flatMap { blob in (0..<64).map { BlobSidecar.cell($0, of: blob) } }
        }
        #expect(stage.node.ethNode.transactionPool[transaction.hash]?.pooled == transaction)
        #expect(stage.closed.isEmpty && Self.announced(to: 2, stage) == [transaction.hash])
        // Another peer gets cells, also those that have to be computed.
        stage.clear()
        stage.say(.getCells(requestID: 5, CellsRequest(hashes: [transaction.hash], cells: CellMask([0, 64]))), by: 2)
        guard case .cells(5, let response)? = stage.eth(to: 2).first else {
            Issue.record("no cells")
            return
        }
        #expect(try response.decodeGroup(0, limit: 6).map(\.first) == [0, 100, 1, 100, 2, 100])
    }

    @Test("blobs are verified once, even if a new head arrives during the check")
    func blobsAcrossHeads() throws {
        var genesis = try Forge.genesis()
        let forge = try Forge(genesis, blocks: 1)
        let fork = Stage.start.unixSeconds - 100
        (genesis.config.shanghaiTime, genesis.config.cancunTime) = (fork, fork)
        let verifier = Blobs.Verifier()
        var stage = try Stage(genesis) {
            ($0.chain.executor, $0.chain.blobVerifier, $0.chain.buildsWithBlobs) = (nil, verifier, true)
        }
        try stage.join(1, sharing: [Stage.eth68])
        stage.holdsJobs = true
        let transaction = try Blobs.transaction(1)
        stage.handle(.command(EthNode.builtIn[0], ChainCommand.submit(Submission(transaction, ReplyTo { _ in }))))
        stage.push(forge, by: 1)
        while stage.head == 0 {
            try stage.complete(try #require(stage.held.map { "\($0.job.name)" }.first { $0 != "check transactions" }))
        }
        try stage.completeAll()
        #expect(stage.jobs.count { $0 == "check transactions" } >= 2)
        #expect(stage.node.ethNode.transactionPool.contains(transaction.hash))
        #expect(verifier.calls.withLock { $0 } == 1)
    }

    @Test("false blobs are kept by nobody, and end the session")
    func falseBlobs() throws {
        let transaction = try Blobs.transaction(1)
        let stage = try fetch(transaction) { _ in
            [ArraySlice<UInt8>](repeating: [UInt8](repeating: 77, count: BlobSidecar.bytesPerCell)[...], count: 64)
        }
        #expect(stage.closed == [Stage.connection(1): .subprotocolError])
        #expect(stage.node.ethNode.transactionPool.isEmpty && Self.announced(to: 2, stage).isEmpty)
    }
}

/// Blobs whose commitments are simple enough to be checked without KZG; `SocketBlobVerifierTests` have real ones.
private enum Blobs {
    /// Every cell of blob `n` begins with `n`, which is the commitment as well.
    static func transaction(_ count: UInt8) throws -> PooledTransaction {
        let commitments = (0..<count).map { [UInt8](repeating: $0, count: 48) }
        let transaction = BlobTransaction(
            chainID: 7, nonce: 0, maxPriorityFeePerGas: 1_000_000_000, maxFeePerGas: 10_000_000_000, gasLimit: 21_000,
            to: Address(), maxFeePerBlobGas: 1, blobHashes: commitments.map { BlobSidecar.versionedHash(of: $0) }
        ).signed(by: try Forge.signer())
        let blobs = (0..<count).map { number in
            (0..<BlobSidecar.dataCells).flatMap { cell in
                [number, UInt8(cell)] + [UInt8](repeating: 0, count: BlobSidecar.bytesPerCell - 2)
            }
        }
        return try PooledTransaction(
            transaction, blobs: blobs, commitments: commitments,
            proofs: [[UInt8]](repeating: [UInt8](repeating: 0, count: 48), count: 128 * Int(count)))
    }

    final class Verifier: BlobVerifier {
        let calls = Mutex(0)

        func verdict(on sidecar: BlobSidecar) throws(BlobVerifierError) -> BlobVerdict {
            calls.withLock { $0 += 1 }
            let isValid = zip(sidecar.blobs, sidecar.commitments).allSatisfy { blob, commitment in
                (0..<BlobSidecar.dataCells).allSatisfy {
                    BlobSidecar.cell($0, of: blob).starts(with: [commitment[commitment.startIndex], UInt8($0)])
                }
            }
            return isValid ? .valid : .falseBlobs
        }

        func cells(of blob: ArraySlice<UInt8>) throws(BlobVerifierError) -> [UInt8] {
            blob + [UInt8](repeating: 100, count: BlobSidecar.bytesPerBlob)
        }
    }
}
