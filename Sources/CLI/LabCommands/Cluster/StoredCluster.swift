import Foundation
import StarlingCluster
import StarlingFiles

/// The parameters in a cluster's `cluster.json` that subcommands need while the cluster isn't running.
struct StoredCluster: Decodable {
    let nodes: Int
    /// Nil in the files of the first release, where all nodes sign.
    let signers: Int?
    /// Nil in the files of the first release, which had only Clique.
    let consensus: String?
    private let members: [Int: NodeSettings]?

    /// The number of nodes, including those that were added or removed.
    var slotCount: Int { nodes + (members ?? [:]).keys.count { $0 >= nodes } }

    /// Returns nil if the directory has no valid `cluster.json`.
    init?(in directory: String) {
        let path: String = UserPath.expandingTilde(directory) + "/cluster.json"
        guard let data = FileManager.default.contents(atPath: path),
            let stored = try? JSONDecoder().decode(Self.self, from: data),
            (1...ClusterOptions.maxNodes).contains(stored.nodes), stored.signers ?? 1 > 0
        else { return nil }
        self = stored
    }
}
