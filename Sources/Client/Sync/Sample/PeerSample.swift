package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
import StarlingKeyValue

/// Fetches a little of everything that a snap sync needs from one peer, and verifies it as a sync does.
///
///     handshake -- Status --> headers --> bodies --> receipts --> snap --> ended
///
/// A sync links all headers to the genesis block before it fetches anything else, which takes hours on a public network.
/// A sample starts from the head in the peer's Status, so it proves only that the peer's data is consistent with that head.
/// A failure of the handshake or the headers ends it; the later steps are independent of each other. Sans-IO.
package struct PeerSample: Sendable {
    /// The capabilities to offer: all versions of `eth`, then those of `snap`.
    package static let capabilities: [CapabilityDescriptor] =
        EthVersion.allCases.map(\.descriptor) + SnapSessions.descriptors

    /// The results of the completed steps, in order.
    package private(set) var findings: [SampleFinding] = []
    /// The step that awaits the peer's message; nil once the sample has ended.
    package private(set) var pending: SampleFinding.Step? = .handshake
    /// The peer's Status.
    package private(set) var status: EthStatus?

    private let genesis: Header
    private let networkID: UInt64
    private let forks: ForkSchedule
    private let unixTime: UInt64
    private var chain: SampleChain
    private var peer: Peer?
    /// The indices of the negotiated versions in `capabilities`.
    private var eth: Int = 0
    private var snap: Int?
    private var requestID: UInt64 = 0

    /// - Parameter unixTime: the current time in seconds, at which the fork IDs are compared.
    package init(genesis: Header, config: ChainConfig, networkID: UInt64, unixTime: UInt64) throws {
        self.genesis = genesis
        self.networkID = networkID
        self.unixTime = unixTime
        forks = ForkSchedule(config: config, genesisHash: genesis.hash, genesisTime: genesis.timestamp)
        chain = try SampleChain(genesis: genesis)
    }

    /// The verified headers, from the peer's head downwards.
    package var headers: [Header] { chain.headers }
    /// The block that commits to the sampled bodies, receipts and accounts.
    package var pivot: Header? { chain.pivot }
    package var ending: DisconnectReason? { pending == nil ? .requested : nil }

    private var version: EthVersion { EthVersion.allCases[eth] }

    /// The Status of a new node, so that the peer treats the sample as it would treat that node.
    private var ownStatus: EthStatus {
        EthStatus(
            version: version, networkID: networkID, genesisHash: genesis.hash,
            forkID: forks.forkID(number: 0, time: genesis.timestamp),
            range: BlockRange(earliest: 0, latest: 0, latestHash: genesis.hash), totalDifficulty: genesis.difficulty)
    }

    /// Starts the sample. `shared` has the indices of the negotiated capabilities.
    ///
    /// The peer's Status comes first: go-ethereum often disconnects without its own if it has already refused ours.
    package mutating func opened(with peer: Peer, shared: [Int]) {
        guard let eth = shared.first(where: EthVersion.allCases.indices.contains) else {
            _ = end(.noEth)
            return
        }
        self.peer = peer
        self.eth = eth
        snap = shared.first { $0 != eth }
    }

    /// Handles a message, and returns the messages to send.
    package mutating func received(capability: Int, id: UInt8, _ payload: [UInt8]) -> [OutboundMessage] {
        guard let step = pending else { return [] }
        do {
            let version = Self.capabilities[capability].name.version
            if capability == eth {
                return try handle(EthMessage(id: id, payload: payload[...], version: version), step)
            }
            let message = try SnapMessage(id: id, payload: payload[...], version: version)
            guard step == .snap, case .response(let kind, requestID, let items) = message,
                let request = chain.stateRequest
            else { return [] }
            return end(chain.check(kind, items, of: request))
        } catch {
            return end(
                SampleFinding(step, .invalid, "message \(id) of \(Self.capabilities[capability].name): \(error)"))
        }
    }

    private mutating func handle(
        _ message: EthMessage, _ step: SampleFinding.Step
    ) throws(StorageError) -> [OutboundMessage] {
        switch (step, message) {
        case (.handshake, .status(let status)): return check(status)
        case (.handshake, _): return end(SampleFinding(step, .invalid, "the first message isn't Status"))
        case (.headers, .blockHeaders(requestID, let headers)):
            guard let peer, let status else { return [] }
            let finding = try chain.link(headers, to: status.head.hash, from: peer)
            guard finding.outcome == .passed else { return end(finding) }
            findings.append(finding)
            return requestBodies()
        case (.bodies, .blockBodies(requestID, let bodies)):
            findings.append(try chain.check(.bodies(bodies), as: step))
            let id = begin(.receipts)
            return [encoded(.getReceipts(requestID: id, chain.blocks.map(\.hash)))]
        case (.receipts, .receipts(requestID, let receipts)):
            findings.append(try chain.check(.receipts(receipts), as: step))
            return requestAccounts()
        default:
            // Some clients request the header of a new peer's head, and disconnect without a response.
            return ChainServer(chain.store).answer(to: message, version: version).map { [encoded($0)] } ?? []
        }
    }

    private mutating func check(_ status: EthStatus) -> [OutboundMessage] {
        self.status = status
        findings.append(SampleFinding(.handshake, .passed, "\(version.name)"))
        // A node at the genesis block accepts every fork ID that it knows, also an outdated one. Compare as a synced node.
        let number = if case .range(let range) = status.head { range.latest } else { forks.forkIDs.last?.number ?? 0 }
        switch status.refusal(comparedTo: ownStatus, forks: forks, number: number, time: unixTime) {
        case nil: findings.append(SampleFinding(.forkId, .passed, "\(status.forkID)"))
        case let refusal?: return end(SampleFinding(.forkId, Self.outcome(of: refusal), "\(refusal)"))
        }
        guard status.head.hash != genesis.hash else {
            return end(SampleFinding(.headers, .absent, "the peer is at the genesis block"))
        }
        let id = begin(.headers)
        let request = HeadersRequest(from: .hash(status.head.hash), limit: SampleChain.headerCount, isReverse: true)
        return [encoded(.status(ownStatus)), encoded(.getBlockHeaders(requestID: id, request))]
    }

    private static func outcome(of refusal: StatusRefusal) -> SampleFinding.Outcome {
        switch refusal {
        case .wrongNetwork, .wrongGenesis: .otherNetwork
        case .wrongFork: .wrongFork
        case .wrongVersion, .invalidRange: .invalid
        }
    }

    private mutating func requestBodies() -> [OutboundMessage] {
        guard !chain.blocks.isEmpty else {
            let detail = "the recent blocks have no transactions"
            findings += [SampleFinding(.bodies, .emptyBlocks, detail), SampleFinding(.receipts, .emptyBlocks, detail)]
            return requestAccounts()
        }
        let id = begin(.bodies)
        return [encoded(.getBlockBodies(requestID: id, chain.blocks.map(\.hash)))]
    }

    private mutating func requestAccounts() -> [OutboundMessage] {
        guard let snap, let request = chain.stateRequest?.message else {
            return end(SampleFinding(.snap, .absent, "the peer doesn't offer snap"))
        }
        let message = SnapMessage.request(id: begin(.snap), request)
        return [OutboundMessage(message, version: Self.capabilities[snap].name.version, capability: snap)]
    }

    /// Returns the ID of the step's request.
    private mutating func begin(_ step: SampleFinding.Step) -> UInt64 {
        pending = step
        requestID += 1
        return requestID
    }

    private mutating func end(_ finding: SampleFinding) -> [OutboundMessage] {
        findings.append(finding)
        pending = nil
        return []
    }

    private func encoded(_ message: EthMessage) -> OutboundMessage {
        OutboundMessage(message, version: version, capability: eth)
    }
}
