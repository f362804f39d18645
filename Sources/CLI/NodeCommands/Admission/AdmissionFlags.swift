import ArgumentParser
import StarlingAdmission
import StarlingBlocks
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingGenesis
import StarlingNodeRecord
import StarlingPrimitives

/// The options of `starling node` for permissioned networks (docs/guides/permissioning.md).
struct AdmissionFlags: ParsableArguments {
    @Option(
        "netrestrict", value: "range,…", restricts: true,
        help: "Comma-separated CIDR ranges to which peers and discovery are restricted, such as 10.0.0.0/8.")
    var netrestrict: String?

    @Option(
        "allowlist", value: "file", restricts: true,
        help:
            "File with the enode URLs of the nodes to admit: one per line, a JSON array (permissioned-nodes.json), or "
            + "Besu's permissions_config.toml. It is reloaded when it changes.", completion: .file())
    var allowlist: String?

    @Option(
        "accounts-allowlist", value: "file", restricts: true,
        help:
            "File with the only accounts whose transactions this node accepts, relays and mines: one address per line, "
            + "a JSON array, or Besu's permissions_config.toml. It is reloaded when it changes.", completion: .file())
    var accountsAllowlist: String?

    @Option(
        "founders", value: "address,…", restricts: true,
        help:
            "Comma-separated addresses of the keys whose invitations admit nodes; see '\(Program.name) credential'."
    )
    var founders: String?

    @Option(
        "sponsor-slots", value: "count",
        help: "Peer slots for each key that a founder invites, shared with all nodes that it invites. Default: "
            + "\(AdmissionRules().sponsorSlots).")
    var sponsorSlots: Int?

    @Option(
        "stake-per-slot", value: "ether", restricts: true,
        help: "Admit nodes with a stake voucher. An account gets one peer slot for each such amount of its balance in "
            + "the latest final block.")
    var stakePerSlot: UInt64?

    @Option(
        "credential", value: "file", help: "File with this node's invitation or stake voucher.", completion: .file())
    var credential: String?

    private static let weiPerEther: UInt256 = 1_000_000_000_000_000_000

    func validate() throws {
        _ = try rules()
        guard sponsorSlots == nil || founders != nil else { throw ValidationError("--sponsor-slots needs --founders") }
        guard sponsorSlots ?? 1 > 0 else { throw ValidationError("--sponsor-slots must be 1 or more") }
        guard stakePerSlot != 0 else { throw ValidationError("--stake-per-slot must be 1 or more") }
    }

    /// Reports the node's refusal of an `UncheckedProtocol` as a usage error, before any file is touched.
    func validate(_ node: NodeCommand) throws {
        var rules: AdmissionRules = try rules()
        if allowlist != nil { rules.allowlist = Allowlist([]) }
        let used: [UncheckedProtocol] =
            (node.usesTorrents ? [.bitTorrent] : []) + (node.hearsay.lan ? [.localDiscovery] : [])
        if let refusal = used.compactMap({ $0.refusal(under: rules) }).first { throw ValidationError(refusal) }
    }

    /// Returns the rules without the allowlist.
    private func rules() throws -> AdmissionRules {
        var rules: AdmissionRules = AdmissionRules()
        rules.networks = try Self.ranges(netrestrict)
        rules.founders = Set(try Self.list(founders, "--founders")?.map { try KeyName.address($0, "--founders") } ?? [])
        rules.sponsorSlots = sponsorSlots ?? rules.sponsorSlots
        rules.stakePerSlot = stakePerSlot.map { UInt256($0) &* Self.weiPerEther }
        return rules
    }

    /// Parses the value of `--netrestrict`.
    static func ranges(_ value: String?) throws -> [AddressRange]? {
        try list(value, "--netrestrict")?.map { text in
            guard let range = AddressRange(text) else {
                throw ValidationError("--netrestrict \(text): use CIDR notation, such as 10.0.0.0/8 or 2001:db8::/32")
            }
            return range
        }
    }

    /// Splits a list, and refuses an empty one, so that an unset shell variable can't lift the restriction.
    private static func list(_ text: String?, _ option: String) throws -> [String]? {
        guard let items = text.map(HTTPOptions.list) else { return nil }
        guard !items.isEmpty else { throw ValidationError("\(option) is empty; give a value, or omit the option") }
        return items
    }

    /// The keys of Besu's permissions file that the node enforces.
    var allowlistKeys: [String] {
        (allowlist == nil ? [] : EnodeURL.fileKeys) + (accountsAllowlist == nil ? [] : Address.fileKeys)
    }

    func accounts() throws -> AllowlistFile<Address>? { try accountsAllowlist.map { try AllowlistFile(path: $0) } }

    /// Builds the admission settings, and reads the node allowlist and the credential. Returns nil if no option about
    /// peer admission is set.
    func setup(for network: NetworkDefinition, key: PublicKey?) throws -> AdmissionSetup? {
        var rules: AdmissionRules = try rules()
        let file = try allowlist.map { try AllowlistFile<EnodeURL>(path: $0) }
        rules.allowlist = file.map { Allowlist($0.entries) }
        guard rules != AdmissionRules() || credential != nil else { return nil }
        var options: AdmissionOptions = AdmissionOptions(policy: rules)
        var warnings: [String] = file?.warnings(enforced: allowlistKeys) ?? []
        let needsCredential: Bool = founders != nil || stakePerSlot != nil
        if needsCredential || credential != nil { options.network = try GenesisState.block(of: network.genesis).hash }
        if stakePerSlot != nil { options.stakes = FinalBalances.read }
        if let credential {
            options.credential = try CredentialFile.credential(at: credential)
            if let key, let warning = try check(options, of: key) { warnings.append(warning) }
        } else if let key, needsCredential, allowlist == nil, !rules.founders.contains(key.address) {
            warnings.append(
                "this node has no --credential, so nodes with the same options will refuse it; its address for "
                    + "'\(Program.name) credential' is \(key.address.checksummed)")
        }
        return AdmissionSetup(options: options, rules: rules, allowlist: file, warnings: warnings)
    }

    /// Refuses a credential for another key or network. Returns a warning for an expired one.
    private func check(_ options: AdmissionOptions, of key: PublicKey) throws -> String? {
        var request: AdmissionRequest = AdmissionRequest(
            id: key.nodeID, address: nil, network: options.network, unixTime: 0)
        let remedy: String = "ask for a new one for this node's address, \(key.address.checksummed)"
        if let problem = options.credential?.problem(for: request) {
            throw SetupError("--credential \(credential ?? "") \(problem); \(remedy)")
        }
        request.unixTime = CredentialFile.now
        return options.credential?.problem(for: request).map { "--credential \(credential ?? "") \($0); \(remedy)" }
    }
}

/// The result of `AdmissionFlags`.
struct AdmissionSetup {
    let options: AdmissionOptions
    let rules: AdmissionRules
    let allowlist: AllowlistFile<EnodeURL>?
    let warnings: [String]

    /// The line for the log at startup; nil for a node that only has a credential.
    var summary: String? {
        let ways: [String] = [
            rules.allowlist.map { "on the allowlist (\(counted($0.entries.count, "entry", plural: "entries")))" },
            rules.founders.isEmpty ? nil : "with an invitation", rules.stakePerSlot.map { _ in "with a stake voucher" },
        ].compactMap(\.self)
        let ranges: String? = rules.networks.map { " in " + $0.map(\.description).joined(separator: ", ") }
        guard !ways.isEmpty || ranges != nil else { return nil }
        return "admitting only nodes" + (ranges ?? "") + (ways.isEmpty ? "" : " " + ways.joined(separator: " or "))
    }
}
