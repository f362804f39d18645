import StarlingFiles
import StarlingPrimitives

extension ClusterOptions {
    /// The options of `starling node` that restrict access, or may do so. Resuming and exporting keep them.
    static let restrictingOptions: Set<String> = [
        "--rpc.readonly", "--http.api", "--ws.api", "--netrestrict", "--allowlist", "--accounts-allowlist",
        "--founders", "--sponsor-slots", "--stake-per-slot", "--min-node-id-work", "--config",
    ]

    /// Adds the restrictions of the previous run that neither `nodeOptions` nor the nodes' own settings replace, and puts
    /// all restrictions into `runOptions` with their values.
    mutating func keepRestrictions(of record: ClusterRecord?) {
        let replaced: Set<String> = nodeOptionNames.union(record?.sharedSettings.optionGroups.map { $0[0] } ?? [])
        keptOptions = Self.restrictingOptions.subtracting(replaced).sorted().flatMap { name -> [String] in
            guard let values = record?.runOptions?["-- " + name] else { return [] }
            // There is a line for each occurrence. Earlier releases stored no values.
            if name == "--rpc.readonly", values.isEmpty { return [name] }
            return values.split(separator: "\n").map { "\(name)=\($0)" }
        }
        nodeOptions = keptOptions + nodeOptions
        var given = NodeSettings()
        given.options = nodeOptions
        for (name, groups) in Dictionary(grouping: given.restrictions, by: { $0[0] }) {
            let isPath: Bool = name.hasSuffix("allowlist") || name == "--config"
            let values: [String] = groups.flatMap { $0.dropFirst() }.map { isPath ? UserPath($0).absolute : $0 }
            runOptions["-- " + name] = values.joined(separator: "\n")
        }
    }

    /// Sets `runOptions`. The values of `nodeOptions` are omitted here, because they may be secret.
    ///
    /// `executable` and `regions` are the command-line values of `--executable` and `--regions`.
    package mutating func describeRun(executable: String?, regions: String?) {
        let values: [String: String?] = [
            "--with": geth.map { "geth=" + $0 },
            "--http.addr": httpAddress == .loopback ? nil : httpAddress.description, "--addr": address?.description,
            "--executable": executable.map { UserPath($0).absolute }, "--regions": regions,
            "--maxpeers": maxPeers?.description,
            "--transport": transport == .tcp ? nil : transport.rawValue, "--bootnodes": bootnodes.isEmpty ? nil : "",
            "--sidecar": sidecars.isEmpty ? nil : sidecars.joined(separator: " --sidecar "),
            "--metrics": metrics ? "" : nil, "--restart": restart ? "" : nil,
        ]
        runOptions = values.compactMapValues(\.self).merging(nodeOptionNames.map { ("-- " + $0, "") }) { $1 }
    }
}
