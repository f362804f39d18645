import Foundation
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingEthRPC
import StarlingEthRuntime
import StarlingFiles
import StarlingPrimitives

/// Checks a data directory's files outside the database: the node key, the transaction journal and the signed heights.
///
/// A key file has no checksum, so `nodekey.id` stores the node ID to compare it with.
struct NodeFiles {
    let directory: String

    private var keyPath: String { directory + "/nodekey" }
    private var idPath: String { keyPath + ".id" }
    private var trialPath: String { keyPath + ".trial" }
    private var databaseMarker: String { directory + DataDirectory.databaseMarker }
    private var storedID: String? { try? InputFile.text(idPath, .key).bare }

    var hasHadDatabase: Bool { FileManager.default.fileExists(atPath: databaseMarker) }
    var hasKey: Bool { FileManager.default.fileExists(atPath: keyPath) }

    /// A message for each damaged file, with the remedy.
    var problems: [String] {
        let text = (try? InputFile.text(keyPath, .key))?.bare
        // Skip the key check for a JSON keystore, which has its own MAC, and for a file that this user can't read.
        let isOpaque = text?.hasPrefix("{") ?? hasKey
        let key = isOpaque ? nil : damage(text.flatMap { try? PrivateKey(hex: $0) })
        var problems = [key, TransactionJournal.damage(at: directory + "/transactions")].compactMap(\.self)
        for path in DataDirectory.signedHeights(in: directory) where !path.hasSuffix(".tmp") {
            do { _ = try SignedHeightFile.read(path) } catch { problems.append("\(error)") }
        }
        return problems
    }

    /// Returns a warning if the node key is damaged or was lost. Unless it is damaged, its ID is stored.
    ///
    /// - Parameter isNew: whether the node has just generated the key.
    func check(_ key: PrivateKey, isNew: Bool) -> String? {
        let id = key.publicKey.nodeID.hex
        let former = storedID
        guard former != id else { return nil }
        if let damage = damage(key) { return damage }
        try? AtomicFile.write("\(id)\n".utf8, to: idPath)
        guard isNew, former != nil else { return nil }
        return
            "this node has lost \(keyPath), and so has a new ID; to keep the former one, restore the file from a backup"
    }

    /// Generates the key for a restored copy of a validator, which would otherwise take the original's peers.
    func makeTrialKey() throws { _ = try KeyFile.readOrMake(trialPath) }

    /// Returns the key of `makeTrialKey` with a notice, until the node first starts as a validator.
    func trialKey(isValidator: Bool) throws -> (key: PrivateKey, warning: String?)? {
        guard FileManager.default.fileExists(atPath: trialPath) else { return nil }
        guard isValidator else {
            let notice = "this restored copy of a validator has a node ID of its own; to use the original's, delete "
            return (try KeyFile.read(trialPath), notice + trialPath)
        }
        try FileManager.default.removeItem(atPath: trialPath)
        return nil
    }

    /// Returns a warning if the database has vanished since the last call.
    ///
    /// - Parameter wasPresent: whether the database existed before the node opened it.
    func checkDatabase(wasPresent: Bool) -> String? {
        guard hasHadDatabase else {
            try? AtomicFile.write([], to: databaseMarker)
            return nil
        }
        return wasPresent
            ? nil
            : "the database in \(directory) has vanished, so the node starts at block 0; unless you deleted it, "
                + "stop the node, and check the volume or restore a backup"
    }

    /// Damage leaves no valid key, or changes one digit. Any other key has replaced the former one on purpose.
    private func damage(_ key: PrivateKey?) -> String? {
        guard let id = storedID, key.map({ Self.differsInOneDigit($0, fromKeyOf: id) }) ?? true else { return nil }
        return "\(keyPath) is damaged or lost; restore it from a backup, or replace it with a new key"
    }

    private static func differsInOneDigit(_ key: PrivateKey, fromKeyOf id: String) -> Bool {
        guard key.publicKey.nodeID.hex != id else { return false }
        let masks: [UInt8] = (1...15).flatMap { [$0, $0 << 4] }
        return key.bytes.indices.contains { index in
            masks.contains { mask in
                var bytes = Array(key.bytes)
                bytes[index] ^= mask
                return (try? PrivateKey(bytes))?.publicKey.nodeID.hex == id
            }
        }
    }
}
