import StarlingBlocks
import StarlingFaults
import StarlingGenesis
import StarlingJSONText
import StarlingNodeCore
import StarlingVirtualNetwork

// Reads the members of a scenario file that describe the topology, the chain's rules and the load.
extension Scenario {
    private enum Addresses: String, CaseIterable { case `public`, `private` }
    private enum Mix: String, CaseIterable { case mixed, uniform }

    /// The limits that assume a uniform load. The large transactions of a mixed load would exceed them by size alone.
    private static let uniformLimits: [String] = [
        "reach_seconds", "delivery_seconds", "included_share", "block_seconds_p95", "block_duplicates",
        "transaction_duplicates", "bytes_per_second", "peak_bytes_per_second",
    ]

    mutating func readNetwork(_ members: [String: ScenarioField]) throws(ScenarioError) {
        if let field = members["pool_slots"] {
            let sizes: [ScenarioField] = if case .array = field.value { try field.list() } else { [field] }
            poolSlotsByNode = try sizes.map { field throws(ScenarioError) in try field.whole(64...1_000_000) }
        }
        hasPublicAddresses = try members["addresses"]?.choice(Addresses.self) != .private
        timeoutScale = try members.whole("timeout_scale", NodeConfiguration.timeoutScales, 1)
        sponsorSlots = try members["sponsor_slots"]?.whole(1...1000)
        admission = try members["admission"]?.choice(Admission.self)
        if let field = members["admission"], sponsorSlots != nil { throw field.error("conflicts with 'sponsor_slots'") }
        guard let field = members["topology"] else { return }
        guard let shape = NetworkShape(try field.string()) else { throw field.error("must be \(NetworkShape.forms)") }
        topology = shape
        let (nodes, signers): (Int, Int) = (nodes, signers)
        _ = try field.checking { () throws(Misstatement) in try shape.sentryPlan(nodes: nodes, validators: signers) }
        guard shape != .full || nodes <= maxPeers + 1,
            try field.checking({ () throws(Misstatement) in try shape.neighbours(nodes: nodes, seed: 1) })?
                .allSatisfy({ $0.count <= maxPeers }) ?? true
        else { throw field.error("gives a node more than \(maxPeers) peers; raise 'max_peers'") }
    }

    mutating func readChain(_ blocks: [String: ScenarioField]) throws(ScenarioError) {
        isGasFree = try blocks.bool("free_gas")
        // Besu's guide to free gas uses this limit.
        let usual: Int = isGasFree ? 0x1f_ffff_ffff_ffff : Int(gasLimit)
        gasLimit = UInt64(try blocks.whole("gas_limit", 100_000...10_000_000_000, usual))
        separatesKeys = try blocks["separate_keys"]?.bool()
        emptyPeriod = try blocks["empty_period"]?.whole(0...1_000_000)
        roundTimeout = try blocks["round_timeout"]?.whole(1...3600)
        fork = try blocks["fork"].map { field throws(ScenarioError) in try Self.fork(field, from: .london) }
        hasBlobs = try blocks.bool("blobs")
        for name in ["blobs", "hard_fork"] where fork ?? .london < .cancun {
            if let field = blocks[name] { throw field.error("needs 'fork', with cancun or a later one") }
        }
        guard let field = blocks["hard_fork"], let fork else { return }
        let members: [String: ScenarioField] = try field.members(["to", "at"])
        guard let next = members["to"], let at = members["at"] else { throw field.error("needs 'to' and 'at'") }
        hardFork = (try Self.fork(next, from: .prague), try at.number(0...seconds))
        if let hardFork, hardFork.fork <= fork { throw next.error("must be later than \(fork.name)") }
    }

    /// Reads the `transactions` section. Call this after `given` and `adversaries` are set.
    func readLoad(_ field: ScenarioField) throws(ScenarioError) -> Load {
        let members: [String: ScenarioField] = try field.members([
            "per_second", "data_bytes", "random_data", "accounts", "from", "until", "mix", "nodes",
        ])
        let from: Double = try members.number("from", 0...seconds, min(startWithin + 10, seconds))
        var load: Load = Load(
            perSecond: try members.number("per_second", 0.001...100_000, 5),
            dataBytes: try members.whole("data_bytes", 0...100_000, 0),
            accounts: try members.whole("accounts", 1...10_000, 50), from: from,
            until: try members.number("until", from...seconds, max(from, seconds - 10)))
        load.hasRandomData = try members.bool("random_data")
        let isMeasured: Bool = !adversaries.isEmpty || Self.uniformLimits.contains { given.contains("limits.\($0)") }
        let usual: Mix = isMeasured || members["data_bytes"] != nil ? .uniform : .mixed
        load.isMixed = try members["mix"]?.choice(Mix.self) ?? usual == .mixed
        if load.isMixed, let size = members["data_bytes"] { throw size.error("applies only to the mix 'uniform'") }
        if let named = members["nodes"] {
            let (text, roster): (String, Roster) = (try named.nodes(), roster)
            load.nodes = try named.checking { () throws(Misstatement) in try roster.groups([text], for: .isolate) }
                .first
        }
        return load
    }

    private static func fork(_ field: ScenarioField, from first: Fork) throws(ScenarioError) -> Fork {
        let forks: [Fork] = Fork.ofNewChains.filter { $0 >= first }
        guard let fork = Fork(name: try field.string()), forks.contains(fork) else {
            throw field.error("must be one of \(forks.map(\.name).joined(separator: ", "))")
        }
        return fork
    }
}
