import Cluster
import EthCrypto
import EthService
import Files
import Foundation
import NodeRPC
import Primitives

/// Checks a data directory's files outside the database: the node key, the transaction journal and the signed heights.
///
/// A key file has no checksum, so `nodekey.id` stores the node ID to compare it with.
struct NodeFiles {
    let directory: String

    private var keyPath: String { directory + "/nodekey" }
    private var idPath: String { keyPath + ".id" }

    /// A message for each damaged file, with the remedy.
    var problems: [String] {
        let text = (try? InputFile.text(keyPath, .key))?.bare
        // Skip the key check for a JSON keystore, which has its own MAC, and for a file that this user can't read.
        let isOpaque = text?.hasPrefix("{") ?? FileManager.default.fileExists(atPath: keyPath)
        // The error message if the key doesn't match `nodekey.id`.
        let key = isOpaque ? nil : mismatch(text.flatMap { try? PrivateKey(hex: $0) })
        var problems = [key, TransactionJournal.damage(at: directory + "/transactions")].compactMap(\.self)
        for path in DataDirectory.signedHeights(in: directory) where !path.hasSuffix(".tmp") {
            do { _ = try SignedHeightFiles.parse(path) } catch { problems.append("\(error)") }
        }
        return problems
    }

    /// Stores the node ID on first use, and returns a warning if `key` doesn't match the stored ID.
    func check(_ key: PrivateKey) -> String? {
        if !FileManager.default.fileExists(atPath: idPath) {
            try? AtomicFile.write("\(key.publicKey.nodeID.hex)\n".utf8, to: idPath)
        }
        return mismatch(key)
    }

    private func mismatch(_ key: PrivateKey?) -> String? {
        guard let id = try? InputFile.text(idPath, .key).bare, id != key?.publicKey.nodeID.hex else { return nil }
        return
            "\(keyPath) is damaged, or was lost or replaced; restore it from a backup, or delete \(idPath) to accept a new node ID"
    }
}
