import StarlingGenesis
import StarlingRocksStore
import StarlingStorage

/// The default data directory, which is used without `--datadir`.
enum DefaultDirectory {
    static let root: String = "starling-data"

    /// Returns a public network's own directory, unless an earlier release has stored that network in `root` itself.
    ///
    /// - Parameter network: the name of a public network; nil for any other.
    static func path(of network: String?, in root: String = root) -> String {
        guard let network else { return root }
        let own: String = "\(root)/\(network)"
        guard !RocksStore.isPresent(at: own + "/chain"), RocksStore.isPresent(at: root + "/chain") else { return own }
        // If the database can't be read here, use it anyway: the node then reports the error, or migrates it.
        guard let store = try? RocksStore.openForReading(path: root + "/chain", columns: ChainFormat.columns) else {
            return root
        }
        defer { store.close() }
        guard let found = try? ChainStore(store).identity() else { return root }
        return found.networkID == (try? NetworkDefinition.named(network))?.networkID ? root : own
    }
}
