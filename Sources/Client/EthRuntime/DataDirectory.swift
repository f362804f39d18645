import Foundation

/// Locates files in a node's data directory.
package enum DataDirectory {
    /// An empty file, which shows that the directory has had a database.
    package static let databaseMarker: String = "/has-database"

    /// Returns the paths of the files with a validator's signed height.
    package static func signedHeights(in datadir: String) -> [String] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: datadir)) ?? []
        return names.filter { $0.contains(SignedHeightFile.namePrefix) }.map { "\(datadir)/\($0)" }
    }
}
