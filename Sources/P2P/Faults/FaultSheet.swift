/// The faults that one process of a cluster inflicts on itself.
package struct FaultSheet: Codable, Hashable, Sendable {
    /// The two directions between this node and another.
    package struct Link: Codable, Hashable, Sendable {
        package var outbound = LinkFault.sound
        package var inbound = LinkFault.sound

        package init(outbound: LinkFault = .sound, inbound: LinkFault = .sound) {
            (self.outbound, self.inbound) = (outbound, inbound)
        }
    }

    package var node = NodeFault()
    /// The links that aren't sound, by the other node's port on loopback.
    package var links: [Int: Link] = [:]

    package init() {}
}
