import Foundation
import Logging
import StarlingCommandSupport
import StarlingFiles

/// Keeps a running node's allowlist in step with its file, which the operator or the `perm` methods may change.
actor AllowlistWatch<Entry: AllowlistEntry> {
    /// The attributes that change when a file is written or replaced.
    private struct Version: Equatable {
        let modified: Date?
        let inode, size, mode: Int?

        /// Nil unless the path leads to a regular file.
        init?(of path: String) {
            let target: String = UserPath(path).resolvingLinks
            guard let all = try? FileManager.default.attributesOfItem(atPath: target),
                all[.type] as? FileAttributeType == .typeRegular
            else { return nil }
            func number(_ key: FileAttributeKey) -> Int? { (all[key] as? NSNumber)?.intValue }
            modified = all[.modificationDate] as? Date
            (inode, size, mode) = (number(.systemFileNumber), number(.size), number(.posixPermissions))
        }
    }

    private static var interval: Duration { .milliseconds(250) }

    private var file: AllowlistFile<Entry>
    private let enforcedKeys: [String]
    private let logger: Logger
    private let enforce: @Sendable ([Entry]) async throws -> Void

    /// - Parameter enforce: passes a changed list to the node.
    init(
        _ file: AllowlistFile<Entry>, enforcedKeys: [String], logger: Logger,
        enforce: @escaping @Sendable ([Entry]) async throws -> Void
    ) {
        self.file = file
        self.enforcedKeys = enforcedKeys
        self.logger = logger
        self.enforce = enforce
    }

    var entries: [Entry] { file.entries }

    /// Reloads the file after each change, until the task is cancelled. It waits until the file has been unchanged for
    /// one interval, so that it doesn't read a partial write.
    func run() async {
        // A pipe can be read only once.
        guard Version(of: file.path) != nil else { return }
        var (seen, loaded): (Version?, Version?)
        while (try? await Task.sleep(for: Self.interval)) != nil {
            let version: Version? = Version(of: file.path)
            defer { seen = version }
            guard version == seen, version != loaded else { continue }
            loaded = version
            do { try await reload() } catch {
                logger.warning(
                    "\(error); keeping the previous allowlist, with \(counted(file.entries.count, "entry", plural: "entries"))"
                )
            }
        }
    }

    func reload() async throws { try await apply(try EditedFile.exclusively { try read() }) }

    /// Writes the changed entries to the file, and then enforces them. If the file is damaged or can't be written,
    /// nothing changes.
    func edit(_ change: @Sendable ([Entry]) throws -> [Entry]) async throws {
        let changed = try EditedFile.exclusively {
            let current = try read()
            let changed = try AllowlistFile<Entry>(path: file.path, text: current.text(with: change(current.entries)))
            try EditedFile.write(changed.text, to: file.path, mode: UInt32(Version(of: file.path)?.mode ?? 0o644))
            return changed
        }
        try await apply(changed)
    }

    private func read() throws -> AllowlistFile<Entry> {
        let current = try AllowlistFile<Entry>(path: file.path)
        guard !current.text.isEmpty || file.text.isEmpty else {
            throw SetupError("\(file.path) is empty, perhaps truncated; to admit nobody, write [] or a comment")
        }
        return current
    }

    private func apply(_ changed: AllowlistFile<Entry>) async throws {
        guard changed.text != file.text else { return }
        let known = file.warnings(enforced: enforcedKeys)
        for warning in changed.warnings(enforced: enforcedKeys) where !known.contains(warning) {
            logger.warning("\(warning)")
        }
        file = changed
        logger.info(
            "reloaded the allowlist \(file.path): \(counted(changed.entries.count, Entry.noun + " entry", plural: Entry.noun + " entries"))"
        )
        try await enforce(changed.entries)
    }
}
