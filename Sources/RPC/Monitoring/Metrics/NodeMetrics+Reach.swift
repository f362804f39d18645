import StarlingNAT
import StarlingNodeCore

extension NodeMetrics {
    func addReach(_ text: inout ExpositionText) {
        guard let reach = node.reach else { return }
        text.add(
            .gauge, "starling_reachable",
            "1 if the node is reachable for inbound connections, 0 if not; absent while unknown.",
            reach.families.compactMap { family in
                family.isReachable.map { .init($0 ? 1 : 0, [("family", family.familyName)]) }
            })
        text.add(
            .gauge, "starling_reach_peers", "Peers connected through NAT traversal, by method.",
            Way.allCases.map { way in .init(reach.ways.values.count { $0 == way }, [("way", way.rawValue)]) })
        text.add(
            .gauge, "starling_reach_reservations", "Peers that hold a relay reservation for this node.",
            [.init(reach.reservations)])
        text.add(
            .counter, "starling_reach_served_total",
            "Dial-backs and hole-punching introductions performed for other nodes.",
            [
                .init(reach.served.dialBacks, [("what", "dial_back")]),
                .init(reach.served.introductions, [("what", "introduction")]),
            ])
        text.add(.gauge, "starling_relay_circuits", "Circuits that the node relays.", [.init(reach.served.circuits)])
        text.add(
            .counter, "starling_relay_bytes_total", "Bytes that the node has relayed.",
            [.init(reach.served.relayedBytes)])
    }
}
