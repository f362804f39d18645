package import StarlingPrimitives

/// An IP address with both ports, as encoded in discv4 packets: `[ip, udp-port, tcp-port]`.
package struct EndpointV4: Hashable, Sendable {
    /// Nil if the sender doesn't know it (go-ethereum sends an empty string), or if it has neither 4 nor 16 bytes.
    package var ip: IPAddress?
    /// The discovery port.
    package var udpPort: UInt16
    /// The RLPx port; 0 if unknown.
    package var tcpPort: UInt16

    /// An endpoint with these parts.
    package init(ip: IPAddress?, udpPort: UInt16, tcpPort: UInt16) {
        self.ip = ip
        self.udpPort = udpPort
        self.tcpPort = tcpPort
    }
}
