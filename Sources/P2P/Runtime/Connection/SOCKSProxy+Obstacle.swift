import StarlingNodeCore

extension SOCKSProxy {
    /// Why a dial through the proxy failed.
    enum Failure: Error, Hashable {
        case unreachable(reason: String)
        /// It closed the connection without responding to the greeting.
        case closed
        /// It didn't respond to the greeting in time.
        case silent
        /// Its response isn't SOCKS5.
        case otherProtocol
        case authenticationRequired
        case wrongPassword
        /// It requires an authentication method other than a password.
        case passwordUnsupported
        /// It rejected the CONNECT request (RFC 1928, section 6).
        case rejected(reply: UInt8)
        /// It responded to the greeting, but not to the CONNECT request.
        case noReply
    }

    /// The explanation of a failure for the operator. With the scope `proxy` it says nothing about the dialed node.
    func obstacle(_ failure: Failure) -> Obstacle {
        let name = "the proxy at \(self)"
        let checkPort = "check that --proxy names a SOCKS5 port, not an HTTP proxy or Tor's control port"
        return switch failure {
        case .unreachable(let reason):
            Obstacle(
                .proxy, "\(name) can't be reached (\(reason)), so nothing is dialed",
                remedy: "start it, or correct --proxy")
        case .closed:
            Obstacle(
                .proxy, "\(name) closes connections without a SOCKS5 response, so nothing is dialed",
                remedy: "allow this machine in the proxy, and \(checkPort)")
        case .silent: Obstacle(.proxy, "\(name) doesn't answer SOCKS5, so nothing is dialed", remedy: checkPort)
        case .otherProtocol: Obstacle(.proxy, "\(name) doesn't speak SOCKS5, so nothing is dialed", remedy: checkPort)
        case .authenticationRequired:
            Obstacle(
                .proxy, "\(name) requires a password or other authentication, so nothing is dialed",
                remedy: "use --proxy socks5://USER:PASSWORD@\(self)")
        case .wrongPassword:
            Obstacle(
                .proxy, "\(name) rejects the user name or password, so nothing is dialed",
                remedy: "correct them in --proxy, and percent-encode characters such as @, : and %")
        case .passwordUnsupported:
            Obstacle(
                .proxy, "\(name) doesn't accept password authentication, so nothing is dialed",
                remedy: "enable it in the proxy, or allow this machine's IP address there")
        case .noReply:
            Obstacle(
                .transient, "\(name) didn't complete the connection",
                remedy: "check that the other node is running, and the proxy's log")
        case .rejected(let reply): Self.obstacle(reply, name)
        }
    }

    private static func obstacle(_ reply: UInt8, _ name: String) -> Obstacle {
        switch reply {
        case 2:
            Obstacle(
                .local, "\(name) refuses the connection (not allowed by its rules)",
                remedy: "allow the other node's address and port in the proxy")
        case 7, 8:
            Obstacle(
                .local, "\(name) doesn't support this request or address type",
                remedy: "give the other node's IPv4 address, or use another proxy")
        case 3:
            Obstacle(
                .local, "\(name) has no route to the dialed address",
                remedy: "check the proxy's network, or use an address that it can reach")
        case 5:
            Obstacle(
                .transient, "\(name) reports that the connection was refused",
                remedy: "check that the other node is running, and listens on that address and port")
        case 4, 6:
            Obstacle(
                .transient, "\(name) can't resolve or reach the host",
                remedy: "check the host name or address, and that the host is up")
        default:
            Obstacle(.local, "\(name) reports a failure (SOCKS reply \(reply))", remedy: "see the proxy's log")
        }
    }
}
