import Files
import Primitives

extension ClusterOptions {
    /// Sets `runOptions`. The values of `nodeOptions` are omitted, because they may be secret.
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
