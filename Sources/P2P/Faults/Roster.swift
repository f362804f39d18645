/// The names by which users select nodes: `node3` or `3`, a range such as `2-5`, a group such as `validators` or
/// `europe`, and comma-separated lists of these.
package struct Roster: Codable, Hashable, Sendable {
    /// The names of the nodes, by index. External clients follow the network's own nodes.
    package private(set) var names: [String]
    /// The number of the network's own nodes, which excludes external clients.
    package let ownCount: Int
    private var groups: [String: Set<Int>]

    /// - Parameter regions: the region of each node, by index; empty if the network has no regions.
    package init(nodes: Int, signers: Int, regions: [String] = []) {
        names = (0..<nodes).map(Self.name)
        ownCount = nodes
        groups = ["all": Set(0..<nodes), "signers": Set(0..<min(signers, nodes))]
        for (node, region) in regions.enumerated() { groups[region, default: []].insert(node) }
    }

    /// The name of the network's own node with this index.
    package static func name(_ index: Int) -> String { "node\(index + 1)" }

    /// Adds an external client, such as Besu.
    package mutating func add(_ name: String) throws(Misstatement) {
        guard name.count <= 20, name.first?.isLetter == true, !name.hasPrefix("node"), (try? select(name)) == nil,
            name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber) })
        else {
            throw Misstatement(
                "'\(name)' is not a valid client name: use an unused name of up to 20 letters and digits, such as besu")
        }
        groups["all"]?.insert(names.count)
        names.append(name)
    }

    /// Applies a cluster's membership changes. A removed node keeps its index, but can't be selected.
    package mutating func update(signers: Set<Int>, removed: Set<Int>) {
        groups["signers"] = signers
        groups["all"]?.subtract(removed)
    }

    private var all: Set<Int> { groups["all"] ?? [] }

    /// The names of the present nodes and of the groups.
    package var selectableNames: [String] { all.sorted().map { names[$0] } + groupNames }

    // The group `validators` is stored under its former name, `signers`, which other releases expect in the encoded
    // form.
    private var groupNames: [String] { groups.keys.map { $0 == "signers" ? "validators" : $0 }.sorted() }

    private func group(_ name: String) -> Set<Int>? { groups[name == "validators" ? "signers" : name] }

    /// Returns the nodes that a text selects. The result is empty only if the text names nothing but empty groups.
    package func select(_ text: String) throws(Misstatement) -> Set<Int> {
        var nodes = Set<Int>()
        let words = text.split { $0 == "," || $0.isWhitespace }.map(String.init)
        for word in words.isEmpty ? [""] : words {
            guard let found = group(word) ?? range(word) ?? names.firstIndex(of: word).map({ [$0] }) else {
                let own = runs(all.filter { $0 < ownCount }).map {
                    names[$0.lowerBound] + ($0.count > 1 ? " to \(names[$0.upperBound])" : "")
                }
                let choices = own + names.dropFirst(ownCount) + groupNames
                throw Misstatement("there is no node '\(word)'; use \(choices.joined(separator: ", "))")
            }
            guard found.isEmpty || !found.isDisjoint(with: all) else { throw Misstatement("'\(word)' was removed") }
            nodes.formUnion(found.intersection(all))
        }
        return nodes
    }

    /// Returns one group of nodes for each text, after checking that the groups suit the effect. For effects other than
    /// `partition` and `link`, the groups are merged.
    package func groups(_ texts: [String], for effect: Disruption.Effect) throws(Misstatement) -> [Set<Int>] {
        let groups = try texts.map(select)
        guard let first = groups.first else { throw Misstatement("name the nodes, such as node1,node2") }
        switch effect {
        case .partition:
            guard Set(groups.joined()).count == groups.joined().count else {
                throw Misstatement("a node can be on only one side of a partition")
            }
            guard first.count < all.count else { throw Misstatement("a partition needs nodes on its other side") }
            return groups
        case .link(let fault):
            guard fault != .sound else { throw Misstatement("a link needs a delay, jitter, loss or bandwidth") }
            guard groups.count <= 2 else {
                throw Misstatement("a link has two ends; separate the nodes of one end with commas")
            }
            return groups
        case .isolate: return [Set(groups.joined())]
        case .crash, .power, .wipe, .pause, .skew, .drift, .disk:
            let own = Set(groups.joined().filter { $0 < ownCount })
            guard own.count == Set(groups.joined()).count || texts == ["all"] else {
                throw Misstatement("only network faults can be applied to an external client")
            }
            return [own]
        }
    }

    /// Formats a set of nodes in the syntax of `select`.
    package func text(_ nodes: Set<Int>) -> String {
        runs(nodes).map { names[$0.lowerBound] + ($0.count > 1 ? "-\($0.upperBound + 1)" : "") }.joined(separator: ",")
    }

    /// Returns the ranges of consecutive nodes. Each external client has its own range.
    private func runs(_ nodes: Set<Int>) -> [ClosedRange<Int>] {
        var runs: [ClosedRange<Int>] = []
        for node in nodes.sorted() where names.indices.contains(node) {
            if let last = runs.last, last.upperBound + 1 == node, node < ownCount {
                runs[runs.count - 1] = last.lowerBound...node
            } else {
                runs.append(node...node)
            }
        }
        return runs
    }

    private func range(_ word: String) -> Set<Int>? {
        let ends = word.split(separator: "-", omittingEmptySubsequences: false)
            .map { Int($0.hasPrefix("node") ? $0.dropFirst(4) : $0) ?? 0 }
        guard ends.count <= 2, let first = ends.first, let last = ends.last, 1 <= first, first <= last, last <= ownCount
        else { return nil }
        return Set(first - 1..<last)
    }
}

/// An error in a fault or an assertion that a user has written. Its description says what to write instead.
package struct Misstatement: Error, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
