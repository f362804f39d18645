import StarlingBlocks
import StarlingEngines
import StarlingFaults
import StarlingJSONRPC
package import StarlingLab
import StarlingPrimitives

/// Polls the state of all nodes of a cluster, with JSON-RPC methods that every client has.
package struct NodePoller: Sendable {
    private let clients: [RPCClient]
    private let readsDetails: Bool

    /// - Parameter readsDetails: whether to also read the details of `Survey.Reading`, which only Starling reports.
    package init(_ status: ControlReply, readsDetails: Bool) {
        clients = status.nodes.compactMap(\.client)
        self.readsDetails = readsDetails
    }

    /// - Parameter status: determines which nodes are expected to respond.
    package func survey(_ status: ControlReply, asking questions: Set<Survey.Question> = []) async -> Survey {
        let asked = zip(clients.indices, status.nodes).filter { !$1.isAway }.map(\.0)
        var survey = Survey()
        survey.readings = await each(asked) { node in
            let isOwn = node < status.names.ownCount
            let withFinal = status.consensus == ProofOfStake.title || status.nodes[node].name != GethNode.name
            guard let (first, head) = await clients[node].reading(withFinal: withFinal) else { return nil }
            var reading = first
            for question in questions { reading.answers[question] = await clients[node].answer(question) }
            guard isOwn else { return reading }
            reading.bytesSent = quantity(
                (try? await clients[node].call("starling_bandwidth"))?.json["bytesSent"]?.string)
            if readsDetails { await clients[node].readDetails(head, status, into: &reading) }
            return reading
        }
        survey.paused = Set(status.nodes.indices.filter { status.nodes[$0].state == .paused })
        survey.hasAbsentNodes = status.nodes.contains { $0.isAway && !$0.isRemoved }
        survey.silent = Set(asked).subtracting(survey.readings.keys)
        if readsDetails {
            let online = Set(ValidatorCensus(status: status).online.map(\.name))
            survey.findQuorum(among: [Set(asked.filter { online.contains(status.nodes[$0].name) })])
        }
        let heights = survey.readings.mapValues { survey.heads(upTo: $0.height) }
        for (node, found) in await hashes(at: heights) {
            survey.readings[node]?.hashes = Dictionary(uniqueKeysWithValues: found)
        }
        return survey
    }

    /// Returns each node's block hashes at the given heights, up to the first block that the node doesn't return.
    func hashes(at heights: [Int: [UInt64]]) async -> [Int: [(UInt64, Hash32)]] {
        await each(Array(heights.keys)) { node in
            var found: [(UInt64, Hash32)] = []
            for height in heights[node] ?? [] {
                let block = try? await clients[node].block("0x" + String(height, radix: 16))
                guard let hash = block?["hash"]?.string.flatMap({ Hash32(hex: $0) }) else { break }
                found.append((height, hash))
            }
            return found
        }
    }

    private func each<Value: Sendable>(
        _ nodes: [Int], _ ask: @escaping @Sendable (Int) async -> Value?
    ) async -> [Int: Value] {
        await withTaskGroup(of: (Int, Value?).self) { group in
            for node in nodes { group.addTask { (node, await ask(node)) } }
            var answers: [Int: Value] = [:]
            for await (node, answer) in group { answers[node] = answer }
            return answers
        }
    }
}

extension RPCClient {
    /// Reads the node's head block, finalized height, peer count and pool size; nil if it doesn't respond.
    ///
    /// - Parameter withFinal: whether to request the finalized block. Pass false for go-ethereum with Clique, which has
    ///   none, and logs every request for it.
    func reading(withFinal: Bool) async -> (Survey.Reading, head: JSON)? {
        guard let pool = try? await call("txpool_status").json,
            let peers = try? await quantity(call("net_peerCount").string),
            // A chain without finality returns an error here, which is ignored.
            case let final = try? await withFinal ? quantity(block("finalized")["number"]?.string) : nil,
            let head = try? await block("latest"), let height = quantity(head["number"]?.string)
        else { return nil }
        let pooled = ["pending", "queued"].compactMap { quantity(pool[$0]?.string) }.reduce(0, &+)
        var reading = Survey.Reading(
            height: height, final: final, peers: Int(clamping: peers), pool: Int(clamping: pooled))
        reading.timestamp = quantity(head["timestamp"]?.string) ?? 0
        reading.hasPendingTransactions = quantity(pool["pending"]?.string) != 0
        return (reading, head)
    }

    fileprivate func readDetails(_ head: JSON, _ status: ControlReply, into reading: inout Survey.Reading) async {
        var header = Header()
        header.number = reading.height
        header.mixHash = head["mixHash"]?.string.flatMap { Hash32(hex: $0) } ?? .zero
        header.extraData = head["extraData"]?.string.flatMap { [UInt8](hex: $0) } ?? []
        reading.inspect(header)
        reading.hash = head["hash"]?.string.flatMap { Hash32(hex: $0) }
        let summary = (try? await call("starling_status"))?.json
        reading.healthProblems = summary?["problems"]?.array?.compactMap(\.string)
        reading.isSuspended = summary.map { $0["waitingToSign"] == .bool(true) }
        if let quorum = await ValidatorQuorum.request(ConsensusName(title: status.consensus ?? ""), from: self) {
            reading.validators = Survey.Validators(
                quorum.validators.compactMap { Address(hex: $0) }, needed: quorum.needed ?? 1,
                among: status.nodes.map { $0.validator.flatMap { Address(hex: $0) } })
        }
        if let peers = (try? await call("admin_peers"))?.json.array {
            let ids = Set(peers.compactMap { $0["id"]?.string.flatMap { NodeID(hex: $0) } })
            reading.peerNodes = Set(
                status.nodes.indices.filter {
                    status.nodes[$0].id.flatMap { NodeID(hex: $0) }.map(ids.contains) ?? false
                })
        }
        let calls: [[JSON]] = Submitter.senders.map { [.string("\($0)"), .quantity(reading.height)] }
        let nonces = (try? await batch("eth_getTransactionCount", calls))?.compactMap {
            quantity((try? $0?.get())?.string)
        }
        if nonces?.count == calls.count { reading.nonces = nonces }
    }

    fileprivate func answer(_ question: Survey.Question) async -> Survey.Answer? {
        func hash(_ value: JSON?) -> Hash32? { value?.string.flatMap { Hash32(hex: $0) } }
        switch question {
        case .block(let number):
            let block = try? await block("0x" + String(number, radix: 16))
            return hash(block?["hash"]).map {
                .block($0, transactions: block?["transactions"]?.array?.compactMap(hash) ?? [])
            }
        case .nextNonce(let address):
            let nonce = try? await call("eth_getTransactionCount", ["\(address)", "pending"])
            return quantity(nonce?.string).map(Survey.Answer.nonce)
        case .success(let hash):
            let receipt = try? await call("eth_getTransactionReceipt", ["\(hash)"]).json
            return quantity(receipt?["status"]?.string).map { .success($0 == 1) }
        }
    }

    fileprivate func block(_ tag: String) async throws -> JSON {
        try await call("eth_getBlockByNumber", [tag], flag: false).json
    }
}
