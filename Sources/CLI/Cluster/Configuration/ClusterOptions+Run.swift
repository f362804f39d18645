import Files
import Primitives

extension ClusterOptions {
    /// Sets `runOptions`, given the texts of two options. Node options lack their values, which may be secret.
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
