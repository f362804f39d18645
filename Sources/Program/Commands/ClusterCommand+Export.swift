import ArgumentParser
import Cluster
import Foundation

extension ExportOptions.Engine: ExpressibleByArgument {}

extension ClusterCommand {
    struct Export: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write the files that run a cluster's network with Docker Compose, Kubernetes or systemd.",
            discussion: """
                The options of 'cluster' describe the network, such as --nodes, --consensus, --topology and --config; or --cluster \
                names a cluster to take them from. The chain begins anew, and with new keys, because a cluster's are public.
                """)

        @Option(help: ArgumentHelp("What runs the nodes.", valueName: "engine"))
        var to: ExportOptions.Engine

        @Option(
            help: ArgumentHelp("New folder for the files. Default: NAME-ENGINE.", valueName: "folder"),
            completion: .directory)
        var output: String?

        @Option(help: ArgumentHelp("Folder of a running or kept cluster.", valueName: "folder"), completion: .directory)
        var cluster: String?

        @Option(help: "Name of the network, with which the names of its services begin.")
        var name = "testnet"

        @Option(help: "For compose and kubernetes: the image, as the Dockerfile builds it. Default: starling.")
        var image: String?

        @Option(
            help: ArgumentHelp(
                "For systemd: comma-separated addresses or names of the machines, which get nodes in turn. Default: 127.0.0.1.",
                valueName: "host,…"))
        var hosts: String?

        @Flag(
            name: .customLong("test-keys"),
            help: "Keep the public test keys. Whoever reaches such a network can take it over.")
        var hasTestKeys = false

        @ParentCommand var parent: ClusterCommand

        func validate() throws {
            guard parent.laboratory.with == nil else { throw ValidationError("--with can't be exported; leave it out") }
            if to == .systemd, image != nil {
                throw ValidationError("--image isn't for systemd; name the program with --executable")
            }
            if to != .systemd, hosts != nil || parent.executable != nil {
                throw ValidationError("--hosts and --executable are only for --to systemd")
            }
        }

        func run() throws {
            if let cluster,
                !FileManager.default.fileExists(
                    atPath: NSString(string: cluster).expandingTildeInPath + "/cluster.json")
            {
                throw CleanExit.failure(
                    "cluster: there is no cluster in \(cluster); name the folder that has its cluster.json")
            }
            var options = try parent.clusterOptions()
            options.datadir = cluster ?? options.datadir
            options.executable = parent.executable ?? "/usr/bin/\(StarlingProgram.name)"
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
                    warn("--regions isn't exported: the nodes have the delays between their machines")
                }
                print(network.instructions(folder: folder))
            } catch {
                throw CleanExit.failure("cluster: \(error)")
            }
        }
    }
}
