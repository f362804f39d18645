package import StarlingFaults
import StarlingJSONRPC

/// Faults in the format of ethpandaops' disruptoor (its schemas/v1-state.json).
///
/// A state lists partitions, isolations and traffic shaping, and selects nodes by their labels.
package struct DisruptoorState: Sendable {
    private var entries: [(section: String, text: JSON, disruption: Disruption)] = []

    private static let sections = [
        (name: "partitions", keys: ["name", "groups", "scope", "symmetric"]),
        (name: "isolations", keys: ["name", "target", "scope"]),
        (
            name: "shaping",
            keys: ["name", "target", "between", "scope", "direction", "delay", "jitter", "loss", "bandwidth"]
        ),
    ]

    package var disruptions: [Disruption] { entries.map(\.disruption) }

    init() {}

    package init(_ document: [UInt8], _ roster: Roster) throws(Misstatement) {
        guard let state = try? JSONReader.read(document) else {
            throw Misstatement("the state is not valid JSON; convert YAML first, for example with 'yq -o json'")
        }
        try Self.check(state, "the state", has: Self.sections.map(\.name))
        for (section, keys) in Self.sections {
            for entry in Self.list(state[section]) {
                try Self.check(entry, "an entry of \(section)", has: keys)
                guard let name = entry["name"]?.string, !entries.contains(where: { $0.disruption.name == name }) else {
                    throw Misstatement("each entry of \(section) needs a unique name")
                }
                do throws(Misstatement) {
                    let order = try Self.order(name, entry, isShaping: section == "shaping", roster)
                    entries.append((section, entry, try order.resolved(roster).disruption))
                } catch {
                    throw Misstatement("\(name): \(error)")
                }
                guard entries.count <= FaultList.maxCount else {
                    throw Misstatement("a state can have at most \(FaultList.maxCount) entries")
                }
            }
        }
    }

    /// Returns the JSON document with only the entries whose faults are still active.
    func document(inForce names: Set<String>) -> [UInt8] {
        func section(_ name: String) -> JSON {
            .array(entries.filter { $0.section == name && names.contains($0.disruption.name) }.map(\.text))
        }
        let state: JSON = [
            "partitions": section("partitions"), "isolations": section("isolations"), "shaping": section("shaping"),
        ]
        return state.encoded
    }

    private static func order(
        _ name: String, _ entry: JSON, isShaping: Bool, _ roster: Roster
    ) throws(Misstatement) -> FaultOrder {
        // Consensus and execution traffic share one connection, so every scope means all traffic between peers.
        try check(words(entry["scope"]), "scope", among: ["cl_p2p", "el_p2p", "include_control"])
        try check(words(entry["direction"]), "direction", among: ["egress", "both"])
        let selectors = list(entry["groups"] ?? entry["target"] ?? entry["between"])
        let nodes = try selectors.map { selector throws(Misstatement) in roster.text(try select(selector, roster)) }
        var order = FaultOrder(isShaping ? .link : .partition, nodes: nodes, name: name)
        order.isOneWay =
            isShaping
            ? entry["target"] != nil && entry["direction"]?.string != "both" : words(entry["symmetric"]) == ["false"]
        (order.delay, order.jitter) = (words(entry["delay"]).first, words(entry["jitter"]).first)
        (order.loss, order.bandwidth) = (words(entry["loss"]).first, words(entry["bandwidth"]).first)
        return order
    }

    /// Returns the nodes that have one of the selector's values for each label.
    ///
    /// Every node matches every `client-type`, because it is execution client, beacon node and validator in one.
    private static func select(_ selector: JSON, _ roster: Roster) throws(Misstatement) -> Set<Int> {
        var nodes = try roster.select("all")
        guard selector.string != "all" else { return nodes }
        let labels = ["id", "node-index", "region"]
        try check(selector, "a selector", has: labels + ["client-type"])
        try check(words(selector["client-type"]), "client-type", among: ["execution", "beacon", "validator"])
        for case let values? in labels.map({ selector[$0] }) {
            nodes.formIntersection(try roster.select(words(values).joined(separator: ",")))
        }
        guard !nodes.isEmpty else { throw Misstatement("a selector matches no node") }
        return nodes
    }

    private static func list(_ value: JSON?) -> [JSON] {
        guard let value, value != .null else { return [] }
        return value.array ?? [value]
    }

    private static func words(_ value: JSON?) -> [String] {
        list(value).map { $0.string ?? String(decoding: $0.encoded, as: UTF8.self) }
    }

    private static func check(_ object: JSON, _ what: String, has keys: [String]) throws(Misstatement) {
        guard case .object(let members) = object else { throw Misstatement("\(what) must be an object") }
        try check(members.map(\.name), what, among: keys)
    }

    private static func check(_ words: [String], _ what: String, among known: [String]) throws(Misstatement) {
        guard let unknown = words.first(where: { !known.contains($0) }) else { return }
        throw Misstatement(
            "\(what) doesn't support '\(unknown)'; supported: \(known.joined(separator: ", "))")
    }
}
