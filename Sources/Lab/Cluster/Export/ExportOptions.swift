import StarlingPrimitives

/// Where and how an exported network runs.
package struct ExportOptions: Sendable {
    package enum Engine: String, CaseIterable, Sendable {
        case compose, kubernetes, systemd
    }

    package let engine: Engine
    /// The prefix of the service names.
    package let name: String
    /// The container image.
    package var image = "starling"
    /// The hosts of a systemd export, to which nodes are assigned round-robin.
    package var hosts = ["127.0.0.1"]
    /// Whether to use the publicly known test keys of local clusters instead of random keys.
    package var hasTestKeys = false

    package init(engine: Engine, name: String) { (self.engine, self.name) = (engine, name) }

    /// Validates the options, which become file, host and service names.
    func check() throws(ClusterError) {
        guard name.wholeMatch(of: /[a-z]([a-z0-9-]{0,18}[a-z0-9])?/.matchingSemantics(.unicodeScalar)) != nil else {
            throw .options(
                "--name \(name): use up to 20 lowercase letters, digits and inner hyphens, starting with a letter")
        }
        guard image.wholeMatch(of: /\w[\w.:\/@-]{0,511}/.asciiOnlyWordCharacters()) != nil else {
            throw .options("--image \(image): expected an image name such as registry.example.org/starling:1")
        }
        guard !hosts.isEmpty, Set(hosts).count == hosts.count else {
            throw .options("--hosts: list each host exactly once")
        }
        for host in hosts {
            let isName = host.wholeMatch(of: /\w[\w.-]{0,252}/.asciiOnlyWordCharacters()) != nil
            guard IPAddress(host).map({ !$0.isUnspecified && (hosts.count == 1 || !$0.isLoopback) }) ?? isName else {
                throw .options(
                    "--hosts \(host): expected the IP address or hostname at which the other hosts reach it, without a port"
                )
            }
        }
    }
}
