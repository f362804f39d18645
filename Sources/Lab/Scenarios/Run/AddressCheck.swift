import StarlingFaults
import StarlingLab
import StarlingPeerBook
import StarlingPrimitives

/// Checks that unverified peer addresses never replace verified ones.
///
/// Once a node has connected to an honest peer at one address, it must not dial that peer at another address that a
/// third node reports. Nodes never move in a simulation.
struct AddressCheck {
    private struct Pair: Hashable {
        let by: Int
        let of: Int
    }

    struct Case: Hashable {
        let by: Int
        let of: Int
        let endpoint: Endpoint
        let at: Double
    }

    /// Pairs in which one node has connected to the other at its true address. A restart clears a node's entries,
    /// because it may have forgotten the address.
    private var proved: Set<Pair> = []
    private var dialed: [Pair: Endpoint] = [:]
    private(set) var count = 0
    private(set) var first: Case?

    /// Evaluates a peer book event of the honest node `by` about the honest node `of`, whose true address is
    /// `endpoint`.
    mutating func note(_ event: PeerEvent, by: Int, of: Int, at endpoint: Endpoint, _ second: Double) {
        let pair = Pair(by: by, of: of)
        switch event {
        case .dialing(_, let address, _):
            dialed[pair] = address
            guard address != endpoint, proved.contains(pair) else { return }
            count += 1
            first = first ?? Case(by: by, of: of, endpoint: address, at: second)
        case .connected(_, isInbound: false): if dialed[pair] == endpoint { proved.insert(pair) }
        default: break
        }
    }

    mutating func restarted(_ node: Int) { proved = proved.filter { $0.by != node } }
}

extension AddressCheck.Case: CustomStringConvertible {
    var description: String { "\(Roster.name(by)) dials \(Roster.name(of)) at \(endpoint), at \(Text.short(at)) s" }
}
