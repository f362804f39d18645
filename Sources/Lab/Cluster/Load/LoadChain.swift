import Foundation
import StarlingEthCrypto
import StarlingJSONRPC
import StarlingLab
import StarlingPrimitives
import StarlingSansIO

/// The chain parameters and nonces that a load test needs to sign its transactions.
struct LoadChain: Sendable {
    var id: UInt64
    /// Nil before London.
    var baseFee: UInt256?
    /// When blobs begin to need cell proofs (Osaka, EIP-7594).
    var cellProofsFrom: Date = .distantPast
    /// Whether new state and calldata have, or may get during the test, Amsterdam's higher prices (EIP-8037, EIP-7976).
    var hasStateGas: Bool = false
    /// Whether the transactions run code, so that they can fail in a block.
    var runsCode: Bool = false
    /// The number of the highest block that can't contain a transaction of this load test.
    var floor: UInt64 = 0
    /// The next nonce of each sender.
    var nonces: [Address: UInt64] = [:]

    /// The version for a blob that is signed now. It changes a slot early: a pool keeps cell proofs until the fork, but
    /// drops the older proofs there.
    var sidecarVersion: UInt8 { cellProofsFrom.timeIntervalSinceNow <= 12 ? 1 : 0 }
}

extension LoadChain {
    /// One node's chain ID, head and pending nonces.
    private struct Survey: Sendable {
        let client: RPCClient
        let id: UInt64
        let head: JSON
        let nonces: [UInt64]

        var height: UInt64 { quantity(head["number"]?.string) ?? 0 }

        init(_ client: RPCClient, _ senders: [Address]) async throws {
            self.client = client
            id = quantity(try await client.call("eth_chainId").string) ?? 0
            head = try await client.call("eth_getBlockByNumber", ["latest"], flag: false).json
            nonces = try await client.batch("eth_getTransactionCount", senders.map { [.data($0), "pending"] })
                .map { quantity(try $0?.get().string) ?? 0 }
            guard (1..<1 << 62).contains(id), nonces.allSatisfy({ $0 < 1 << 62 }) else {
                throw RPCClient.Failure(description: "its chain id or nonces are out of range")
            }
        }
    }

    /// Queries the nodes. One response is enough.
    ///
    /// - Throws: if no node responds, if their chain IDs differ, or if the chain can't accept the plan's transactions.
    init(_ plan: LoadPlan, _ clients: [RPCClient]) async throws(ClusterError) {
        let senders = plan.keys.map(\.publicKey.address)
        let (surveys, failure) = await Self.survey(clients, senders)
        guard let best = surveys.max(by: { $0.height < $1.height }) else {
            throw .control(
                "no node responds at \(plan.nodes[0].redacted): \(failure ?? "check the address, and that the node is running")"
            )
        }
        if let other = surveys.first(where: { $0.id != best.id }) {
            throw .options(
                "\(best.client.url.redacted) has chain id \(best.id), \(other.client.url.redacted) has \(other.id); all nodes must be on the same chain"
            )
        }
        self.init(id: best.id, baseFee: best.head["baseFeePerGas"]?.string.flatMap { UInt256($0) })
        let rules = try? await best.client.call("eth_config").json
        let nextFork: Date =
            if case .number(let time)? = rules?["next"]?["activationTime"] {
                Date(timeIntervalSince1970: Double(time) ?? 0)
            } else { .distantFuture }
        let mayFork = nextFork.timeIntervalSinceNow <= (plan.duration + plan.wait).inSeconds
        hasStateGas = mayFork || best.head["blockAccessListHash"]?.string != nil
        // The senders also receive the transfers, and one may have delegated to a contract (EIP-7702).
        let codes = try? await best.client.batch("eth_getCode", senders.map { [.data($0), "latest"] })
        runsCode =
            plan.mix.turns.contains { $0 == .contract || $0 == .token }
            || codes?.allSatisfy({ (try? $0?.get())?.string == "0x" }) != true
        // The branch of a node that lags or doesn't respond may still become canonical, so the floor is 64 blocks below
        // the lowest head. A node that is 1024 or more blocks behind is only syncing, and is ignored.
        let lowest: UInt64 = surveys.map(\.height).filter { best.height - $0 < 1_024 }.min() ?? 0
        floor = lowest - min(lowest, 64)
        for (index, sender) in senders.enumerated() { nonces[sender] = surveys.map { $0.nonces[index] }.max() }
        if plan.mix.turns.contains(.blob) {
            func isOsaka(_ name: String) -> Bool { rules?[name]?["precompiles"]?["P256VERIFY"]?.string != nil }
            cellProofsFrom = isOsaka("current") ? .distantPast : isOsaka("next") ? nextFork : .distantFuture
            try await checkBlobSupport(plan, best)
        }
        try await check(plan, best, senders)
    }

    /// Queries all nodes concurrently.
    ///
    /// After the first successful response the others have one second, so that a paused node doesn't delay the test.
    private static func survey(_ clients: [RPCClient], _ senders: [Address]) async -> ([Survey], failure: String?) {
        await withTaskGroup(of: Result<Survey, any Error>?.self) { group in
            for client in clients {
                group.addTask {
                    do { return .success(try await Survey(client, senders)) } catch { return .failure(error) }
                }
            }
            var (surveys, failure) = ([Survey](), String?.none)
            for _ in clients {
                guard let result = await group.next() ?? nil else { break }
                switch result {
                case .failure(let error): failure = (error as? RPCClient.Failure)?.description ?? failure
                case .success(let survey):
                    surveys.append(survey)
                    group.addTask {
                        try? await Task.sleep(for: .seconds(1))
                        return nil
                    }
                }
            }
            group.cancelAll()
            return (surveys, failure)
        }
    }

    private func checkBlobSupport(_ plan: LoadPlan, _ node: Survey) async throws(ClusterError) {
        guard node.head["blobGasUsed"]?.string != nil else {
            throw .options("blob transactions need Cancun, which this chain lacks; remove blob from the mix")
        }
        // Blocks from a consensus client or `starling dev` can always include blobs.
        guard node.head["difficulty"]?.string != "0x0", let share = plan.shares.first else { return }
        // No method reports `--miner.blobs`, but a node without it refuses the type before it checks the gas limit.
        let probe = LoadSigner(plan, share, self).invalidBlobTransaction
        if case .refused(let reason)? = await node.client.submit([probe]).first,
            reason.hasPrefix("transaction type not supported")
        {
            throw .options(
                "\(node.client.url.redacted) doesn't accept blob transactions; start every node with --miner.blobs, or remove blob from the mix"
            )
        }
    }

    private func check(_ plan: LoadPlan, _ node: Survey, _ senders: [Address]) async throws(ClusterError) {
        if let baseFee, baseFee > UInt256(UInt64(plan.maxFeeGwei) * LoadSigner.gwei) {
            throw .options(
                "the base fee of \(baseFee) wei is above the maximum fee; raise --max-fee, or wait for the base fee to fall"
            )
        }
        let balances = try? await node.client.batch("eth_getBalance", senders.map { [.data($0), "latest"] })
        if let poor = balances?.firstIndex(where: { (try? $0?.get())?.string == "0x0" }) {
            throw .options(
                "the sender \(senders[poor]) has no ether on this chain; fund it, or pass other keys with --key")
        }
        for (kind, code) in [(LoadMix.Kind.contract, LoadSigner.creation), (.token, LoadToken.creation)]
        where plan.mix.turns.contains(kind) {
            do {
                let creation: JSON = ["from": .data(senders[0]), "data": .data(code)]
                _ = try await node.client.call("eth_estimateGas", json: [creation])
            } catch {
                guard error is RPCClient.Failure else { return }
                throw .options(
                    "this chain doesn't support \(kind) transactions (\(error)); remove \(kind) from the mix")
            }
        }
    }
}
