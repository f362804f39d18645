import Foundation
import StarlingEthRuntime
import StarlingPrimitives

extension ClusterOptions {
    /// The address at which this host reaches the nodes' JSON-RPC.
    var httpHost: IPAddress { !httpAddress.isUnspecified ? httpAddress : httpAddress.isV4 ? .loopback : .v6(0, 1) }

    func checkAddresses(isIPv6: Bool) throws(ClusterError) {
        if let address {
            // Public addresses are refused: nodes limit their peers per public address, and anyone who reaches the
            // nodes can sign blocks with the test keys.
            guard !address.isUnspecified, address.isLoopback || address.isLAN else {
                throw .options(
                    "--addr \(address): the nodes advertise this address, so use one private address of this host, such as "
                        + "that of the container bridge")
            }
            guard address.isV4 != isIPv6 else {
                throw .options("--addr \(address): use an IPv6 address with --ipv6, and an IPv4 address without")
            }
            guard !hasPublicAddresses else { throw .options("--addr can't be used with a playbook's public addresses") }
        }
        for case (let option, let ip?) in [("--addr", address), ("--http.addr", httpAddress)] {
            guard case .other(let code)? = FreePorts.probe(0, on: ip) else { continue }
            throw .options(
                "\(option) \(ip): \(String(cString: strerror(code))); use an address that 'ip address' lists")
        }
    }

    /// Checks that the `countedPorts` of some nodes are free and distinct, and returns them.
    func checkCountedPorts(of nodes: Range<Int>) throws(ClusterError) -> Set<UInt16> {
        var ports: Set<UInt16> = []
        for (option, base) in countedPorts.sorted(by: <) {
            for index in nodes {
                guard let port = UInt16(exactly: base + index), ports.insert(port).inserted,
                    FreePorts.isFree(port, isUDP: false)
                else {
                    throw .ports(
                        "\(option) \(base): port \(base + index) of node\(index + 1) isn't available; choose another one"
                    )
                }
            }
        }
        return ports
    }
}
