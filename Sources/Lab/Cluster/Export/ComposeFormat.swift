import Foundation
import StarlingJSONRPC

/// The Docker Compose export: a container and its volumes per node. Only JSON-RPC is published, on the host's loopback.
struct ComposeFormat: ExportFormat {
    let network: ExportedNetwork

    var commands: [String] { ["docker compose up --detach --wait"] }

    var files: [String: String] {
        var (files, secrets) = ([String: String](), [JSON.Member]())
        for node in network.nodes {
            for (name, text) in node.secrets {
                files["keys/\(node.name)-\(name)"] = text
                secrets.append(.init("\(node.name)-\(name)", ["file": .string("./keys/\(node.name)-\(name)")]))
            }
        }
        let document: JSON = [
            "name": .string(network.export.name),
            "services": .object(network.nodes.map { .init($0.name, service($0)) }),
            "volumes": .object(network.nodes.flatMap(volumes).map { .init($0.name, [:]) }),
            "configs": ["genesis": ["file": "./genesis.json"]],
            "secrets": .object(secrets),
        ]
        files["compose.yaml"] = document.yaml
        return files
    }

    private func place(_ node: ExportedNetwork.Node) -> NodePlace {
        NodePlace(
            host: node.name, genesis: "/run/network/genesis.json", key: "/run/secrets/\(node.name)-nodekey",
            signerKey: "/run/secrets/\(node.name)-signerkey", rpcNames: ["localhost", node.name])
    }

    private func volumes(_ node: ExportedNetwork.Node) -> [(name: String, path: String)] {
        [(node.name, NodePlace.volume)]
            + (node.signerKey == nil ? [] : [("\(node.name)-signing", NodePlace.heightVolume)])
    }

    private func service(_ node: ExportedNetwork.Node) -> JSON {
        let own = place(node)
        let arguments = network.arguments(of: node, place: place) { $0.replacingOccurrences(of: "$", with: "$$") }
        let probe = [
            "CMD", "curl", "--silent", "--fail-with-body", "--noproxy", "*",
            "http://127.0.0.1:\(own.metricsPort)/health",
        ]
        return [
            "image": .string(network.export.image),
            "command": .texts(arguments),
            "ports": .texts(["127.0.0.1:\(network.baseRPCPort + node.index):\(own.rpcPort)"]),
            "volumes": .texts(volumes(node).map { "\($0.name):\($0.path)" }),
            "configs": [["source": "genesis", "target": .string(own.genesis)]],
            "secrets": .texts(node.secrets.map { "\(node.name)-\($0.name)" }),
            "healthcheck": ["test": .texts(probe), "interval": "5s", "timeout": "5s", "start_period": "2m"],
            "restart": "unless-stopped",
            "stop_grace_period": "1m",
            "cap_drop": ["ALL"],
        ]
    }
}
