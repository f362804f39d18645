import Foundation
import StarlingAssets
import StarlingFiles
import StarlingPrimitives

/// Configuration files for Prometheus to scrape every node of a cluster.
///
/// `targets.json` is a list for the `file_sd_configs` of an existing Prometheus; `prometheus.yml` is a complete
/// configuration that uses it, with the alerts of Testnet/monitoring.
struct PrometheusFiles {
    /// A shell command that starts a Prometheus for this cluster.
    ///
    /// It stores its data in the cluster's directory and listens on port 9091, because Debian's Prometheus service uses
    /// the defaults.
    let command: String
    let configurationPath: String
    let configuration: String
    let targetsPath: String
    let targets: String
    private let root: String

    /// The name of the alert rules file, both in the cluster's directory and in Testnet/monitoring.
    private static let alerts = "starling-alerts.yml"

    init(root: String, nodes: [(name: String, port: UInt16)], host: IPAddress = .loopback) {
        self.root = root
        configurationPath = root + "/prometheus.yml"
        targetsPath = root + "/targets.json"
        let groups = nodes.map { node in
            "  {\"targets\": [\"\(Endpoint(ip: host, port: node.port))\"], \"labels\": {\"node\": \"\(node.name)\"}}"
        }
        targets = "[\n" + groups.joined(separator: ",\n") + "\n]\n"
        command =
            "prometheus --config.file=\(configurationPath.shellQuoted) "
            + "--storage.tsdb.path=\((root + "/prometheus").shellQuoted) --web.listen-address=127.0.0.1:9091"
        // Escaped as a JSON string, which is valid YAML too.
        let path = targetsPath.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
        configuration = """
            # Run: \(command)
            global:
              scrape_interval: 5s
            rule_files: [\(Self.alerts)]
            scrape_configs:
              - job_name: starling
                metrics_path: /metrics
                file_sd_configs:
                  - files: ["\(path)"]

            """
    }

    func write() throws(ClusterError) {
        do {
            try AtomicFile.write(targets.utf8, to: targetsPath)
            let alerts = EmbeddedFiles.content(of: "Testnet/monitoring/\(Self.alerts)") ?? []
            try AtomicFile.write(alerts, to: "\(root)/\(Self.alerts)")
            try AtomicFile.write(configuration.utf8, to: configurationPath)
            try shareDirectory()
        } catch {
            throw .folder("\(error)")
        }
    }

    /// Lets other users enter the cluster's directory, as a Prometheus service must to read its targets.
    ///
    /// The content that only the directory's mode has protected becomes private first. Containers may read the genesis file.
    private func shareDirectory() throws(FileError) {
        var directory = stat()
        guard stat(root, &directory) == 0 else { throw FileError(errno, root) }
        guard directory.st_mode & S_IXOTH == 0, directory.st_uid == geteuid() else { return }
        let shared: [String] = [targetsPath, configurationPath, "\(root)/\(Self.alerts)", root + "/genesis.json"]
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: root) else {
            throw FileError(EACCES, root)
        }
        // A group that the user has let into the directory keeps its access.
        let exposed: mode_t = directory.st_mode & S_IXGRP == 0 ? 0o077 : 0o007
        for path in names.map({ "\(root)/\($0)" }) where !shared.contains(path) {
            try ClusterLayout.revoke(exposed, at: path)
        }
        guard chmod(root, directory.st_mode & 0o7777 | 0o011) == 0 else { throw FileError(errno, root) }
    }
}
