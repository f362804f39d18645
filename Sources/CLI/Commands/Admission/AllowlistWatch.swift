import Files
import Foundation
import Logging
import NodeNIO
import NodeRecord
import StarlingAdmission
import StarlingRuntime

/// Keeps a running node's allowlist in step with its file, which the operator or the `perm` methods may change.
actor AllowlistWatch {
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

    private static let interval: Duration = .milliseconds(250)

    private var rules: AdmissionRules
    private var file: AllowlistFile
    private let service: NodeService
    private let logger: Logger

    init?(_ setup: AdmissionSetup?, of service: NodeService, logger: Logger) {
        guard let setup, let file = setup.allowlist else { return nil }
        (rules, self.file, self.service, self.logger) = (setup.rules, file, service, logger)
    }

    var entries: [EnodeURL] { file.entries }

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
                logger.warning("\(error); keeping the previous allowlist, with \(file.entries.count) entries")
            }
        }
    }

    func reload() async throws { try await apply(try read()) }

    /// Changes the entries, in the file first. If the file is damaged or can't be written, nothing changes.
    func edit(_ change: @Sendable ([EnodeURL]) throws -> [EnodeURL]) async throws {
        let current: AllowlistFile = try read()
        let changed: AllowlistFile = try AllowlistFile(
            path: file.path, text: current.text(with: change(current.entries)))
        try AtomicFile.write(changed.text.utf8, to: file.path, mode: UInt32(Version(of: file.path)?.mode ?? 0o644))
        try await apply(changed)
    }

    private func read() throws -> AllowlistFile {
        let current: AllowlistFile = try AllowlistFile(path: file.path)
        guard !current.text.isEmpty || file.text.isEmpty else {
            throw SetupError("\(file.path) is empty, perhaps truncated; to admit nobody, write [] or a comment")
        }
        return current
    }

    private func apply(_ changed: AllowlistFile) async throws {
        guard changed.text != file.text else { return }
        for warning in changed.warnings where !file.warnings.contains(warning) { logger.warning("\(warning)") }
        file = changed
        rules.allowlist = Allowlist(changed.entries)
        logger.info("reloaded the allowlist \(file.path): \(changed.entries.count) entries")
        try await service.setAdmissionPolicy(rules)
    }
}
