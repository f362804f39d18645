import Cluster
import EthCrypto
import EthService
import Files
import Foundation
import NodeRPC
import Primitives

/// Checks the files beside the database. A key file has no checksum, so `nodekey.id` remembers its node ID.
struct NodeFiles {
    let directory: String

    private var keyPath: String { directory + "/nodekey" }
    private var idPath: String { keyPath + ".id" }

    /// A sentence for each damaged file, with the remedy.
    var problems: [String] {
        let text = (try? InputFile.text(keyPath, .key))?.bare
        // A keystore has a MAC, and another user's file can't be checked.
        let isOpaque = text?.hasPrefix("{") ?? FileManager.default.fileExists(atPath: keyPath)
        let key = isOpaque ? nil : mismatch(text.flatMap { try? PrivateKey(hex: $0) })
        var problems = [key, TransactionJournal.damage(at: directory + "/transactions")].compactMap(\.self)
        for path in DataDirectory.signedHeights(in: directory) where !path.hasSuffix(".tmp") {
            do { _ = try SignedHeightFiles.parse(path) } catch { problems.append("\(error)") }
        }
        return problems
    }

    /// Remembers the node's first key, and returns a warning if this is another one.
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
