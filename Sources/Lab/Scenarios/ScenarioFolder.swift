import Foundation
import StarlingAssets
package import StarlingLab

/// Finds scenarios by name, in the scenario directory or among those embedded in the binary.
///
/// The directory is the value of the environment variable `STARLING_SCENARIOS`. Without it, the directory is the first
/// `Testnet/scenarios` at or above the current directory, or else at or above the binary's directory.
package enum ScenarioFolder {
    /// Reads the scenario with a name or a path.
    package static func scenario(_ nameOrPath: String) throws(ScenarioError) -> Scenario {
        let isFile = nameOrPath == "-" || FileManager.default.fileExists(atPath: nameOrPath)
        if isFile, !isFolder(nameOrPath) {
            return try ScenarioFile.load(nameOrPath)
        }
        let path = folder.map { "\($0)/\(nameOrPath).json5" }
        if let path, FileManager.default.fileExists(atPath: path) { return try ScenarioFile.load(path) }
        if let document = embedded(nameOrPath) {
            return try ScenarioFile.parse(document, file: "\(nameOrPath).json5")
        }
        if isFolder(nameOrPath) { throw ScenarioError("\(nameOrPath) is a directory; pass a scenario file") }
        throw ScenarioError(
            "there is no file \(nameOrPath), and no scenario with this name; available: "
                + (try names() + playbooks).joined(separator: ", "))
    }

    /// The names of all scenarios, both in the scenario directory and embedded in the binary.
    package static func names() throws(ScenarioError) -> [String] {
        var names = Set(embeddedNames)
        if let folder {
            guard let files = try? FileManager.default.contentsOfDirectory(atPath: folder) else {
                throw ScenarioError("the scenario directory \(folder) doesn't exist or can't be read")
            }
            names.formUnion(files.filter { $0.hasSuffix(".json5") }.map { String($0.dropLast(6)) })
        }
        return names.sorted()
    }

    private static func isFolder(_ path: String) -> Bool {
        var isFolder: ObjCBool = false
        return FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) && isFolder.boolValue
    }

    private static var folder: String? {
        if let named = ProcessInfo.processInfo.environment["STARLING_SCENARIOS"], !named.isEmpty { return named }
        let starts = [
            FileManager.default.currentDirectoryPath,
            URL(fileURLWithPath: CommandLine.arguments[0]).resolvingSymlinksInPath().deletingLastPathComponent().path,
        ]
        for start in starts {
            var folder = URL(fileURLWithPath: start)
            while true {
                let candidate = folder.appendingPathComponent("Testnet/scenarios").path
                if isFolder(candidate) { return candidate }
                guard folder.pathComponents.count > 1 else { break }
                folder.deleteLastPathComponent()
            }
        }
        return nil
    }

    private static let embeddedFolder = "Testnet/scenarios/"
    private static let playbookFolder = "Testnet/playbooks/"

    /// The names of the embedded scenarios.
    static var embeddedNames: [String] { names(in: embeddedFolder) }

    /// The names of the embedded playbooks: scenarios that run on processes too.
    package static var playbooks: [String] { names(in: playbookFolder) }

    private static func names(in folder: String) -> [String] {
        EmbeddedFiles.paths.filter { $0.hasPrefix(folder) && $0.hasSuffix(".json5") }
            .map { String($0.dropFirst(folder.count).dropLast(6)) }
    }

    /// The document of an embedded scenario or playbook; nil if there is none of this name.
    static func embedded(_ name: String) -> [UInt8]? {
        [embeddedFolder, playbookFolder].lazy.compactMap { EmbeddedFiles.content(of: "\($0)\(name).json5") }.first
    }
}
