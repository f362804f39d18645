import Foundation
import StarlingJSONRPC

/// The Kubernetes export. Each node has its own StatefulSet, so that a pod has only its own keys, and needs no script
/// to derive its options.
struct KubernetesFormat: ExportFormat {
    private typealias Node = ExportedNetwork.Node

    let network: ExportedNetwork

    var commands: [String] {
        ["kubectl apply -f secrets.yaml -f network.yaml", "kubectl port-forward service/\(name("rpc")) 8545"]
    }

    var files: [String: String] {
        let secrets = network.nodes.map { node in
            object(
                "v1", "Secret", node.name, "stringData", .object(node.secrets.map { .init($0.name, .string($0.text)) }))
        }
        let shared = [
            object("v1", "ConfigMap", "genesis", "data", ["genesis.json": .string(network.genesis)]),
            object("v1", "Service", "rpc", "spec", ["selector": labels(), "ports": [["name": "rpc", "port": 8545]]]),
            object(
                "policy/v1", "PodDisruptionBudget", "signers", "spec",
                ["minAvailable": .whole(network.quorum), "selector": ["matchLabels": labels(role: "signer")]]),
        ]
        return [
            "secrets.yaml": secrets, "network.yaml": shared + network.nodes.flatMap { [service($0), statefulSet($0)] },
        ]
        .mapValues { $0.map(\.yaml).joined(separator: "---\n") }
    }

    private func name(_ part: String) -> String { "\(network.export.name)-\(part)" }
    private func role(_ node: Node) -> String { node.signerKey == nil ? "follower" : "signer" }

    private func labels(role: String? = nil, node: Node? = nil) -> JSON {
        let labels: KeyValuePairs<String, String?> = [
            "name": "starling", "part-of": network.export.name, "component": role,
            "instance": node.map { name($0.name) },
        ]
        return .object(labels.compactMap { key, value in value.map { .init("app.kubernetes.io/" + key, .string($0)) } })
    }

    private func object(_ version: JSON, _ kind: JSON, _ part: String, _ field: String, _ content: JSON) -> JSON {
        [
            "apiVersion": version, "kind": kind, "metadata": ["name": .string(name(part)), "labels": labels()],
            field: content,
        ]
    }

    private func place(_ node: Node) -> NodePlace {
        NodePlace(
            host: name(node.name), genesis: "/run/network/genesis.json", key: "/run/keys/nodekey",
            signerKey: "/run/keys/signerkey",
            announced: "$(POD_IP)",
            rpcNames: ["localhost"]
                + [name("rpc"), name(node.name)].flatMap { service in
                    [service] + ["", ".svc", ".svc.cluster.local"].map { "\(service).$(POD_NAMESPACE)\($0)" }
                })
    }

    private func ports(_ node: Node, as field: String) -> JSON {
        let own = place(node)
        let ports: [(JSON, Int, JSON)] = [
            ("p2p", own.port, "TCP"), ("discovery", own.port, "UDP"), ("rpc", own.rpcPort, "TCP"),
            ("metrics", own.metricsPort, "TCP"),
        ]
        return .array(ports.map { ["name": $0, field: .whole($1), "protocol": $2] })
    }

    /// Returns a node's headless Service. It publishes pods that aren't ready, because readiness requires a peer.
    private func service(_ node: Node) -> JSON {
        object(
            "v1", "Service", node.name, "spec",
            [
                "clusterIP": "None", "publishNotReadyAddresses": true, "selector": labels(node: node),
                "ports": ports(node, as: "port"),
            ])
    }

    /// The persistent volumes. Some providers have none smaller than 1Gi.
    private func volumes(_ node: Node) -> [(name: JSON, path: String, size: JSON)] {
        [("data", NodePlace.volume, "10Gi")]
            + (node.signerKey == nil ? [] : [("signing", NodePlace.heightVolume, "1Gi")])
    }

    private func statefulSet(_ node: Node) -> JSON {
        let claims: [JSON] = volumes(node).map {
            let spec: JSON = ["accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": $0.size]]]
            return ["metadata": ["name": $0.name], "spec": spec]
        }
        let spec: JSON = [
            "serviceName": .string(name(node.name)),
            "replicas": 1,
            // Otherwise a pod that isn't ready is never replaced by a new version.
            "podManagementPolicy": "Parallel",
            "selector": ["matchLabels": labels(node: node)],
            "template": ["metadata": ["labels": labels(role: role(node), node: node)], "spec": pod(node)],
            "volumeClaimTemplates": .array(claims),
        ]
        return object("apps/v1", "StatefulSet", node.name, "spec", spec)
    }

    private func pod(_ node: Node) -> JSON {
        let spread: JSON = [
            "maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": ["matchLabels": labels(role: role(node))],
        ]
        return [
            // Service links for a Service named starling would set STARLING_PORT, which the node reads as an option.
            "enableServiceLinks": false,
            "automountServiceAccountToken": false,
            "terminationGracePeriodSeconds": 60,
            "securityContext": [
                "runAsNonRoot": true, "runAsUser": 10_000, "runAsGroup": 10_000, "fsGroup": 10_000,
                "seccompProfile": ["type": "RuntimeDefault"],
            ],
            "topologySpreadConstraints": [spread],
            "containers": [container(node)],
            "volumes": [
                ["name": "genesis", "configMap": ["name": .string(name("genesis"))]],
                ["name": "keys", "secret": ["secretName": .string(name(node.name)), "defaultMode": 0o440]],
            ],
        ]
    }

    private func container(_ node: Node) -> JSON {
        func probe(_ path: JSON, failures: JSON) -> JSON {
            [
                "httpGet": ["path": path, "port": "metrics"], "periodSeconds": 5, "timeoutSeconds": 5,
                "failureThreshold": failures,
            ]
        }
        func variable(_ name: JSON, _ path: JSON) -> JSON {
            ["name": name, "valueFrom": ["fieldRef": ["fieldPath": path]]]
        }
        let arguments = network.arguments(of: node, place: place) { $0.replacingOccurrences(of: "$", with: "$$") }
        let mounts: [JSON] =
            volumes(node).map { ["name": $0.name, "mountPath": .string($0.path)] } + [
                ["name": "genesis", "mountPath": "/run/network", "readOnly": true],
                ["name": "keys", "mountPath": "/run/keys", "readOnly": true],
            ]
        return [
            "name": "node",
            "image": .string(network.export.image),
            "imagePullPolicy": "IfNotPresent",
            "args": .texts(arguments),
            "env": [variable("POD_IP", "status.podIP"), variable("POD_NAMESPACE", "metadata.namespace")],
            "ports": ports(node, as: "containerPort"),
            // A stalled chain is no reason to restart its nodes, so only the readiness probe uses /health.
            "startupProbe": probe("/metrics", failures: 120),
            "livenessProbe": probe("/metrics", failures: 12),
            "readinessProbe": probe(network.nodes.count > 1 ? "/health?min_peers=1" : "/health", failures: 3),
            "resources": ["requests": ["cpu": "100m", "memory": "256Mi"]],
            "securityContext": [
                "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": ["drop": ["ALL"]],
            ],
            "volumeMounts": .array(mounts),
        ]
    }
}
