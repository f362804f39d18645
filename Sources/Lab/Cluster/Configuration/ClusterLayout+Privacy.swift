import Foundation
import StarlingFiles

extension ClusterLayout {
    /// Closes the cluster's own logs and data directories to other users. Earlier releases created them readable.
    func makeContentPrivate() throws(FileError) {
        let own: [String] =
            nodes.flatMap { [$0.datadir, $0.log, $0.datadir + "-db.log", $0.datadir + "-backup"] }
            + [GethNode.name, GethNode.name + ".log", "cluster.log", "beacon.log"].map { "\(root)/\($0)" }
        for path in own { try Self.revoke(0o077, at: path) }
    }

    /// Clears permission bits, unless the path is missing or a symbolic link.
    static func revoke(_ bits: mode_t, at path: String) throws(FileError) {
        var entry = stat()
        guard lstat(path, &entry) == 0, entry.st_mode & S_IFMT != S_IFLNK, entry.st_mode & bits != 0 else { return }
        guard chmod(path, entry.st_mode & 0o7777 & ~bits) == 0 else { throw FileError(errno, path) }
    }
}
