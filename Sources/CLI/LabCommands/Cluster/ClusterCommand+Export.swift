import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingFiles
import StarlingNodeCommands

extension ExportOptions.Engine: ExpressibleByArgument {}

extension ClusterCommand {
    struct Export: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Export a cluster as a Docker Compose, Kubernetes or systemd deployment.",
            discussion: """
                Describe the network with the options of 'cluster', such as --nodes, --consensus, --topology and \
                --config, or take them from an existing cluster with --cluster. The exported chain starts from a \
                new genesis with new keys, because a cluster's keys are public.
                """)

        @Option(help: ArgumentHelp("Deployment target.", valueName: "engine"))
        var to: ExportOptions.Engine

        @Option(
            help: ArgumentHelp("Directory to create for the files. Default: NAME-ENGINE.", valueName: "directory"),
            completion: .directory)
        var output: String?

        @Option(
            help: ArgumentHelp("Data directory of a running or stopped cluster.", valueName: "directory"),
            completion: .directory)
        var cluster: String?

        @Option(help: "Name of the network, used as the prefix of its service names.")
        var name = "testnet"

        @Option(help: "For compose and kubernetes: the image built from the Dockerfile. Default: starling.")
        var image: String?

        @Option(
            help: ArgumentHelp(
                "For systemd: comma-separated hosts, to which nodes are assigned round-robin. Default: 127.0.0.1.",
                valueName: "host,…"))
        var hosts: String?

        @Flag(
            name: .customLong("test-keys"),
            help: "Keep the public test keys. Anyone who can reach such a network can take control of it.")
        var hasTestKeys = false

        @ParentCommand var parent: ClusterCommand

        func validate() throws {
            guard parent.laboratory.with == nil else { throw ValidationError("--with can't be exported; remove it") }
            guard parent.laboratory.transport == .tcp else {
                throw ValidationError("--transport can't be exported; remove it")
            }
            if to == .systemd, image != nil {
                throw ValidationError("--image doesn't apply to systemd; set the binary's path with --executable")
            }
            if to != .systemd, hosts != nil || parent.executable != nil {
                throw ValidationError("--hosts and --executable are only for --to systemd")
            }
        }

        func run() throws {
            if let cluster,
                !FileManager.default.fileExists(
                    atPath: UserPath.expandingTilde(cluster) + "/cluster.json")
            {
                throw CleanExit.failure(
                    "cluster: there is no cluster in \(cluster); pass the directory that contains its cluster.json")
            }
            var options = try parent.clusterOptions(isForExport: true)
            options.datadir = cluster ?? options.datadir
            options.executable = parent.executable ?? "/usr/bin/\(Program.name)"
            var export = ExportOptions(engine: to, name: name)
            export.image = image ?? export.image
            export.hosts = hosts.map(HTTPOptions.list) ?? export.hosts
            export.hasTestKeys = hasTestKeys
            do {
                let network = try ExportedNetwork(options, export)
                let folder = output ?? "\(name)-\(to)"
                try network.write(to: folder)
                network.warnings.forEach(warn)
                if options.links != nil {
                    warn("--regions isn't exported: the nodes get the real latencies between their hosts")
                }
                print(network.instructions(folder: folder))
            } catch {
                throw CleanExit.failure("cluster: \(error)")
            }
        }
    }
}
