import StarlingAdmission
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingFuzzer
import StarlingGenesis
import StarlingGossip
import StarlingLab
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingVirtualNetwork

/// The chain and the nodes of a scenario, derived from the seed.
struct ScenarioNetwork {
    static let chainID: UInt64 = 4242
    /// The number of accounts of a spamming node.
    private static let spamAccounts = 32
    static let bootnodeCount = 4
    /// The number of accounts of a `PoolSquatter`. Four fill a pool, which accepts a quarter of its size from one
    /// sender.
    private static let squatterAccounts = 4

    let scenario: Scenario
    let genesis: Genesis
    let keys: [PrivateKey]
    let accounts: [PrivateKey]
    /// The misbehaving nodes.
    let roles: [Int: Scenario.Adversary]
    private let endpoints: [Endpoint]
    private let spammers: [Int: [PrivateKey]]
    /// The bootnodes of new nodes: the first few, in case some are down.
    private let bootnodes: [NodeContact]
    let wiring: [Wiring]
    /// Nil for a node without one.
    let validatorKeys: [PrivateKey?]
    /// The hash for which invitations are valid; nil without them.
    private let genesisHash: Hash32?
    private let blobVerifier: SharedBlobVerifier = SharedBlobVerifier()

    init(
        _ scenario: Scenario, roles: [Int: Scenario.Adversary], seed: UInt64, start: UInt64
    ) throws(ScenarioError) {
        self.scenario = scenario
        self.roles = roles
        let endpoints = Self.endpoints(
            scenario.nodes, roles, arePublic: scenario.hasPublicAddresses || scenario.reach != nil)
        do {
            wiring = try scenario.wiring(seed: seed)
        } catch {
            throw ScenarioError("topology \(error)")
        }
        self.endpoints = endpoints
        var random = NodeRandom(seed: seed, stream: 0x6b65_7973)
        keys = (0..<scenario.nodes).map { _ in PrivateKey.generate(using: &random) }
        accounts = (0..<(scenario.load?.accounts ?? 1)).map { _ in PrivateKey.generate(using: &random) }
        validatorKeys = keys.enumerated().map { node, key in
            guard scenario.hasValidatorKey(node) else { return nil }
            return scenario.separatesKeys == true ? PrivateKey.generate(using: &random) : key
        }
        let signers = validatorKeys.prefix(scenario.signers).compactMap { $0?.publicKey.address }
        spammers = Self.spammers(roles, seed: seed)
        var genesis = Genesis.devnet(signers: signers, period: UInt64(scenario.period), chainID: Self.chainID)
        scenario.consensus.configure(&genesis, producers: signers.sorted(), period: UInt64(scenario.period))
        scenario.consensus.faultBound.write(to: &genesis, title: scenario.consensus.title)
        let million = UInt256(1_000_000_000_000_000_000) &* 1_000_000
        let spamming = spammers.sorted { $0.key < $1.key }.flatMap(\.value)
        genesis.setAlloc(
            accounts.map {
                GenesisAllocation(address: $0.publicKey.address, account: GenesisAccount(balance: million))
            }
                + spamming.map {
                    GenesisAllocation(
                        address: $0.publicKey.address, account: GenesisAccount(balance: PoolSquatter.balance))
                } + Self.unused(scenario.newcomers))
        (genesis.timestamp, genesis.gasLimit) = (start - 10, scenario.gasLimit)
        if let fork = scenario.simulatedFork { genesis.begin(with: fork) }
        if let (fork, second) = scenario.hardFork { genesis.schedule(fork, at: start + UInt64(second)) }
        scenario.adjust(&genesis)
        self.genesis = genesis
        genesisHash = scenario.admission == .invitations ? try? GenesisState.block(of: genesis).hash : nil
        let hidden: Int = wiring.firstIndex { $0.sentries == nil } ?? 0
        bootnodes = zip(keys, endpoints).dropFirst(hidden).prefix(Self.bootnodeCount).map(NodeContact.init)
    }

    /// Returns the unused accounts that newcomers must download. Every tenth is a contract with storage.
    private static func unused(_ newcomers: Scenario.Newcomers?) -> [GenesisAllocation] {
        guard let newcomers else { return [] }
        func number(_ number: Int) -> Hash32 {
            Hash32(filledBy: { $0.storeBytes(of: UInt64(number), as: UInt64.self) })
        }
        return (0..<newcomers.accounts).map { index in
            var account = GenesisAccount(balance: UInt256(UInt64(index + 1)))
            if index % 10 == 0 {
                // Some contracts have the same code.
                account.code = [0xfe, UInt8(index % 7)]
                for slot in 1...max(1, newcomers.slots) { account.storage[number(slot)] = number(index + slot) }
            }
            return GenesisAllocation(
                address: Address(lastBytesOf: Keccak256.hash(number(index).bytes)), account: account)
        }
    }

    /// The contact of a node.
    func contact(_ index: Int) -> NodeContact { NodeContact(keys[index], endpoints[index]) }

    /// The client whose responses a node imitates; nil for Starling's own. Newcomers need discovery to find a node that
    /// serves the state, which validators always do.
    func client(_ index: Int, seed: UInt64) -> ClientProfile? {
        guard scenario.newcomers?.hasOtherClients == true, scenario.topology == .discovery, roles[index] == nil,
            !scenario.isSigner(index), !scenario.isNewcomer(index)
        else { return nil }
        var random = NodeRandom(seed: seed, stream: 0x636c_0000_0000 + UInt64(index))
        return .draw(using: &random)
    }

    /// The accounts of a spamming node.
    func spamAccounts(of node: Int) -> [PrivateKey] { spammers[node] ?? [] }

    private static func spammers(_ roles: [Int: Scenario.Adversary], seed: UInt64) -> [Int: [PrivateKey]] {
        var random = NodeRandom(seed: seed, stream: 0x7370_616d)
        var spammers: [Int: [PrivateKey]] = [:]
        for (index, role) in roles.sorted(by: { $0.key < $1.key }) where role.kind.isFunded {
            let count = role.kind == .poolSquatter ? squatterAccounts : spamAccounts
            spammers[index] = (0..<count).map { _ in PrivateKey.generate(using: &random) }
        }
        return spammers
    }

    /// Private addresses are 10.x.y.z in sequence. If adversaries share address ranges, all addresses are public, and the
    /// adversaries are spread over the ranges 80.x.0.0/24.
    private static func endpoints(_ nodes: Int, _ roles: [Int: Scenario.Adversary], arePublic: Bool) -> [Endpoint] {
        guard arePublic || roles.values.contains(where: { $0.ranges != nil }) else {
            return (0..<nodes).map { Endpoint(ip: .v4(0x0a00_0001 + UInt32($0)), port: 30303) }
        }
        var hostile = 0
        return (0..<nodes).map { index in
            guard let ranges = roles[index]?.ranges else {
                return Endpoint(ip: DevAccounts.nodeIP(index), port: 30303)
            }
            defer { hostile += 1 }
            let place = hostile / ranges
            // Above 250 nodes in a range, several share an address with different ports.
            let ip = IPAddress.v4(0x5000_0001 + UInt32(hostile % ranges) << 16 + UInt32(place % 250))
            return Endpoint(ip: ip, port: 30303 + UInt16(clamping: place / 250))
        }
    }

    /// - Parameter options: nil for those of the file.
    func configuration(_ index: Int, executor: any BlockExecutor, options: MemberOptions? = nil)
        -> ChainNodeConfiguration
    {
        let makeEngine = scenario.makeEngine ?? EngineUnderTest(scenario.consensus).driver
        guard
            let consensus = scenario.isProofOfStake
                ? Follow(genesis: genesis, key: nil) : makeEngine(genesis, validatorKeys[index])
        else {
            preconditionFailure("a consensus takes the genesis that it has configured")
        }
        var configuration = ChainNodeConfiguration(
            key: keys[index], clientID: "starling/simulated-\(index)", genesis: genesis, networkID: Self.chainID,
            consensus: consensus, executor: executor, advertisedIP: endpoints[index].ip,
            udpPort: endpoints[index].port, tcpPort: endpoints[index].port)
        // An eclipse attacker keeps as many sessions as it can.
        configuration.node.maxPeers = roles[index]?.kind == .eclipse ? 2 * scenario.nodes : scenario.maxPeers
        (configuration.node.reach, configuration.node.timeoutScale) = (scenario.reach, scenario.timeoutScale)
        configuration.node.admission = admission(of: index)
        configuration.node.privatePeers = wiring[index].privatePeers.map { keys[$0].publicKey }
        configuration.chain.blobVerifier = blobVerifier
        if scenario.isProofOfStake { configuration.chain.trust = .nobody }
        // With a consensus client, snap sync is the default.
        if scenario.isNewcomer(index) || scenario.isProofOfStake { configuration.chain.sync = .snap }
        if let slots = scenario.poolSlots(of: index) { configuration.chain.pool = Self.pool(slots) }
        (configuration.chain.targetGasLimit, configuration.chain.buildsWithBlobs) = (
            scenario.gasLimit, scenario.hasBlobs
        )
        if roles[index]?.kind.isTolerant == true {
            for offence in Offence.allCases { configuration.node.reputation[offence].points = 0 }
        }
        (options ?? scenario.members[index]?.options)?.apply(to: &configuration)
        wire(index, &configuration.node)
        return configuration
    }

    private func wire(_ index: Int, _ configuration: inout NodeConfiguration) {
        let wiring = wiring[index]
        if let sentries = wiring.sentries { return configuration.hide(behind: sentries.map { .contact(contact($0)) }) }
        configuration.staticPeers = wiring.staticPeers.map { .contact(contact($0)) }
        configuration.trustedPeers = wiring.neighbours?.map { keys[$0].publicKey } ?? []
        configuration.discoveryEnabled = wiring.usesDiscovery
        guard wiring.usesDiscovery else { return }
        let entries = wiring.bootnodes?.map(contact) ?? bootnodes.filter { $0.publicKey != keys[index].publicKey }
        configuration.bootnodes = entries.map { .contact($0) }
    }

    private func admission(of index: Int) -> AdmissionOptions? {
        var rules = AdmissionRules()
        switch scenario.admission {
        case nil: return sponsoredAdmission(of: index)
        case .allowlist:
            rules.allowlist = Allowlist(keys.indices.map { contact($0).enode })
            return AdmissionOptions(policy: rules)
        case .invitations:
            let hash = genesisHash ?? .zero
            rules.founders = [Scenario.founder.publicKey.address]
            var options = AdmissionOptions(
                policy: rules, credential: Scenario.invitation(of: keys[index].publicKey, genesis: hash))
            options.network = hash
            return options
        }
    }

    /// The first node is the founder. Adversaries are invited by one sponsor, and admit everyone.
    private func sponsoredAdmission(of index: Int) -> AdmissionOptions? {
        guard let slots = scenario.sponsorSlots else { return nil }
        let (founder, node): (PrivateKey, Address) = (keys[0], keys[index].publicKey.address)
        var rules: AdmissionRules = AdmissionRules()
        let invitation: Invitation?
        if roles[index] == nil {
            (rules.founders, rules.sponsorSlots) = ([founder.publicKey.address], slots)
            invitation = try? Invitation(of: node, network: .zero, expiry: .max, by: founder)
        } else {
            let sponsor: PrivateKey = accounts[0]
            invitation = try? Invitation(
                of: sponsor.publicKey.address, network: .zero, expiry: .max, depth: 1, by: founder
            )
            .inviting(node, expiry: .max, by: sponsor)
        }
        return AdmissionOptions(policy: rules, credential: invitation.map(Credential.invitation))
    }

    /// The limits of a pool of another size, in the same proportions.
    private static func pool(_ slots: Int) -> PoolLimits {
        var limits = PoolLimits()
        limits.maxPerSender = slots * limits.maxPerSender / limits.maxCount
        limits.maxQueued = slots * limits.maxQueued / limits.maxCount
        limits.maxQueuedPerSender = min(limits.maxQueuedPerSender, limits.maxQueued)
        limits.maxCount = slots
        return limits
    }

    /// The number of transactions that a squatter sends from each account.
    var squatted: Int { (scenario.poolSlotsByNode.first.map(Self.pool) ?? PoolLimits()).maxPerSender }
}

extension NodeContact {
    fileprivate init(_ key: PrivateKey, _ endpoint: Endpoint) {
        self.init(publicKey: key.publicKey, ip: endpoint.ip, udpPort: endpoint.port, tcpPort: endpoint.port)
    }
}
