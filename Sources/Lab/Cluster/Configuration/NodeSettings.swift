/// The settings in which one node differs from the others. They are stored with the cluster.
package struct NodeSettings: Codable, Equatable, Sendable {
    /// Whether the node runs with a validator key.
    package var isValidator: Bool
    /// Options of `starling node`, which override the cluster's.
    package var options: [String] = []
    /// The absolute path of the node's binary; nil for the cluster's.
    package var executable: String?
    var isRemoved: Bool = false

    package init(isValidator: Bool = false) { self.isValidator = isValidator }

    /// Each option with its values; `--name=value` and `--name value` are the same.
    var optionGroups: [[String]] {
        var groups: [[String]] = []
        for word in options {
            if word.hasPrefix("--") || groups.isEmpty {
                groups.append(
                    word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init))
            } else {
                groups[groups.count - 1].append(word)
            }
        }
        return groups
    }

    /// The `optionGroups` that restrict access.
    var restrictions: [[String]] { optionGroups.filter { ClusterOptions.restrictingOptions.contains($0[0]) } }
}

/// What `restart` and `add` have given to all nodes of a cluster, such as an upgrade and a scheduled fork. These settings
/// belong to the network, so new nodes and exports start from them.
struct SharedSettings {
    let optionGroups: [[String]]
    let executable: String?
    /// The names of the settings that only some nodes have.
    let partial: [String]

    /// - Parameter all: the settings of all nodes, including removed ones.
    init(_ all: [NodeSettings]) {
        let present = all.filter { !$0.isRemoved }
        let groups = present.map(\.optionGroups)
        let shared = groups.first?.filter { group in groups.allSatisfy { $0.contains(group) } } ?? []
        let executables = Set(present.map(\.executable))
        optionGroups = shared
        executable = executables.count == 1 ? executables.first ?? nil : nil
        partial =
            Set(groups.joined().filter { !shared.contains($0) }.map { $0[0] }).sorted()
            + (executables.count > 1 ? ["--executable"] : [])
    }

    var options: [String] { optionGroups.flatMap { $0.count == 2 ? [$0.joined(separator: "=")] : $0 } }

    /// The names of the shared settings. Their values may be secret.
    var names: [String] { Set(optionGroups.map { $0[0] }).sorted() + (executable.map { ["--executable \($0)"] } ?? []) }

    /// Says what a new node with these settings inherits, and what it lacks.
    func notes(for own: NodeSettings) -> [String] {
        let given = own.optionGroups.map { $0[0] } + (own.executable == nil ? [] : ["--executable"])
        let lacking = partial.filter { !given.contains($0) }
        return (names.isEmpty ? [] : ["inherits \(names.joined(separator: ", ")) from the other nodes"])
            + (lacking.isEmpty
                ? []
                : [
                    "lacks \(lacking.joined(separator: ", ")), in which the other nodes differ; 'cluster restart' can set that"
                ])
    }

    /// Returns a new node's settings. Its own come last, and so override the shared ones.
    func applied(to own: NodeSettings) -> NodeSettings {
        var settings = own
        settings.options = options + own.options
        settings.executable = own.executable ?? executable
        return settings
    }
}
