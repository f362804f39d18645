import StarlingP2P

/// Returns the settings of a node with a new key, which prefers Unix sockets in `directory` to TCP.
func settings(directory: String) -> P2PSettings {
    var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
    let key: PrivateKey = .generate(using: &random)
    let transport: UnixSocketTransport = UnixSocketTransport(directory: directory, ownID: key.publicKey.nodeID)
    return P2PSettings(host: "127.0.0.1", key: key) { $0.transports = [transport] }
}

guard let directory = CommandLine.arguments.dropFirst().first, !directory.hasPrefix("-") else {
    Terminal.exit(StartError.invalidSettings("usage: starling-unix-socket DIRECTORY [ENODE]"))
}
do {
    try await P2PNode.run("unix", settings: settings(directory: directory)) { node in
        Terminal.show("\(try await node.enode)")
        guard let url = CommandLine.arguments.dropFirst(2).first else { return await SignalTrap().wait() }
        try await node.connect(url)
        for name in try await node.service.snapshot.sockets.transports.values {
            Terminal.show("connected over \(name)")
        }
    }
} catch { Terminal.exit(error) }
