import NIOCore
import StarlingLibC
import StarlingNodeCore
import StarlingPrimitives

extension Obstacle {
    /// The obstacle behind a failed dial without a proxy.
    static func ofDial(_ error: any Error, to ip: IPAddress) -> Obstacle {
        let family = ip.isV4 ? "IPv4" : "IPv6"
        if isResourceExhaustion(error) {
            return Obstacle(
                .local, "this process is out of file descriptors or memory", remedy: "raise the limit (ulimit -n)")
        }
        if case ChannelError.connectTimeout = error {
            return Obstacle(
                .transient, Dialer.reason(error),
                remedy: "check the address, that the host is up, and that firewalls on both sides allow the TCP port")
        }
        switch (error as? IOError)?.errnoCode {
        case ECONNREFUSED?: return .closedPort
        case ENETUNREACH?, EADDRNOTAVAIL?, EAFNOSUPPORT?:
            return Obstacle(
                .local, "this machine has no \(family) route to the dialed address",
                remedy: "set up \(family) routing on this machine, or use an address that it can reach")
        case EPERM?, EACCES?:
            return Obstacle(
                .local, "this machine's firewall or routing policy prohibits the connection",
                remedy: "allow outgoing TCP connections to other nodes")
        default:
            return Obstacle(
                .transient, Dialer.reason(error), remedy: "check the address, the route to it, and that the host is up")
        }
    }
}
