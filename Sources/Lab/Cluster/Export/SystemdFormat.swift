import StarlingFiles
import StarlingPrimitives

/// The systemd export: a directory per host, with only its own units and keys. JSON-RPC and metrics stay on loopback.
struct SystemdFormat: ExportFormat {
    let network: ExportedNetwork

    private var name: String { network.export.name }
    /// Where the genesis and the keys are installed.
    private var home: String { "/etc/starling/" + name }

    var commands: [String] {
        [
            "cd hosts/\(network.export.hosts[0])    # as root, on each host with its own directory",
            "install -D -m 600 -t \(home) genesis.json keys/*",
            "install -m 644 -t /etc/systemd/system *.service *.target",
            "systemctl enable --now \(name).target",
        ]
    }

    var files: [String: String] {
        var files: [String: String] = [:]
        for (host, nodes) in Dictionary(grouping: network.nodes, by: { place($0).host }) {
            files["hosts/\(host)/genesis.json"] = network.genesis
            files["hosts/\(host)/\(name).target"] = """
                [Unit]
                Description=Nodes of the network \(name)
                Wants=\(nodes.map { "\(name)-\($0.name).service" }.joined(separator: " "))

                [Install]
                WantedBy=multi-user.target

                """
            for node in nodes {
                files["hosts/\(host)/\(name)-\(node.name).service"] = unit(node)
                for (secret, text) in node.secrets { files["hosts/\(host)/keys/\(node.name)-\(secret)"] = text }
            }
        }
        return files
    }

    private func place(_ node: ExportedNetwork.Node) -> NodePlace {
        let (slot, index) = node.index.quotientAndRemainder(dividingBy: network.export.hosts.count)
        let host = network.export.hosts[index]
        let ip = IPAddress(host == "localhost" ? "127.0.0.1" : host)
        let credentials = "${CREDENTIALS_DIRECTORY}"
        return NodePlace(
            host: host, genesis: credentials + "/genesis.json", key: credentials + "/nodekey",
            signerKey: credentials + "/signerkey",
            datadir: "/var/lib/\(name)-\(node.name)", heightDirectory: "/var/lib/\(name)-\(node.name)-signing",
            port: network.basePort + slot, rpcPort: network.baseRPCPort + slot,
            metricsPort: ExportedNetwork.baseMetricsPort + slot,
            address: ip.flatMap { $0.isLoopback ? "\($0)" : nil } ?? "::",
            serviceAddress: "127.0.0.1", announced: ip?.description)
    }

    /// Escapes text as one literal argument of `ExecStart` (systemd.service(5), "Command lines").
    static func literal(_ text: String) -> String {
        guard !text.isEmpty else { return "\"\"" }
        return text.utf8.map { byte -> String in
            let character = Character(Unicode.Scalar(byte))
            if character == "$" || character == "%" { return "\(character)\(character)" }
            return (0x21..<0x7f).contains(byte) && !"\"'\\;#".contains(character)
                ? "\(character)" : "\\x" + Hex.encode([byte])
        }.joined()
    }

    private func unit(_ node: ExportedNetwork.Node) -> String {
        let program = Self.literal(UserPath(network.options.executable).absolute)
        let arguments = network.arguments(of: node, place: place, literal: Self.literal)
        return """
            [Unit]
            Description=Starling \(node.name) of the network \(name)
            PartOf=\(name).target
            Wants=network-online.target
            After=network-online.target

            [Service]
            ExecStart=\(program) \(arguments.joined(separator: " \\\n    "))
            LoadCredential=genesis.json:\(home)/genesis.json
            \(node.secrets.map { "LoadCredential=\($0.name):\(home)/\(node.name)-\($0.name)" }.joined(separator: "\n"))
            Environment=LIBDISPATCH_LOG=NO
            DynamicUser=true
            StateDirectory=\(name)-\(node.name)\(node.signerKey == nil ? "" : " \(name)-\(node.name)-signing")
            StateDirectoryMode=0700
            Restart=always
            RestartSec=5
            # Don't restart after a usage error.
            RestartPreventExitStatus=64
            LimitNOFILE=65536
            TimeoutStopSec=60

            """
    }
}
