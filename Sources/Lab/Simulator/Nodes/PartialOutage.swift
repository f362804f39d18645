/// A fault that blocks one step of connecting to and from a node. Open connections continue.
package enum PartialOutage: CaseIterable, Sendable {
    /// Dials are refused, while discovery works.
    case tcp
    /// Datagrams are dropped, while dials work.
    case udp
    /// All other nodes respond with "too many peers".
    case tooManyPeers
}
