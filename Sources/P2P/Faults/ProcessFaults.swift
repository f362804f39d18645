/// The faults that one process of a cluster injects into itself.
package struct ProcessFaults: Codable, Hashable, Sendable {
    /// The faults in both directions between this node and another.
    package struct Link: Codable, Hashable, Sendable {
        package var outbound = LinkFault.sound
        package var inbound = LinkFault.sound

        package init(outbound: LinkFault = .sound, inbound: LinkFault = .sound) {
            (self.outbound, self.inbound) = (outbound, inbound)
        }
    }

    package var node = NodeFault()
    /// The faulty links, keyed by the other node's loopback port.
    package var links: [Int: Link] = [:]
    /// The slot time of a proof-of-stake cluster. It isn't a command-line option, which earlier releases would refuse.
    package var slotSeconds: UInt64?

    package init() {}
}
