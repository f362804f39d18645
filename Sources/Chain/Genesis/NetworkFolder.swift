import Foundation
import StarlingAssets
import StarlingBlocks
import StarlingFiles
import StarlingNodeLists
import StarlingNodeRecord

/// A genesis.json and the optional files next to it: `bootnodes.txt`, `expected.json`.
struct NetworkFolder {
    let name: String
    /// The path on disk, or among the embedded files.
    let genesisPath: String
    /// Whether the files are embedded in the binary.
    var isEmbedded = false

    private func sibling(_ file: String) -> String {
        genesisPath.lastIndex(of: "/").map { "\(genesisPath[...$0])\(file)" } ?? file
    }

    /// A file's text; nil if it doesn't exist.
    private func contents(_ path: String, _ kind: InputKind) throws(GenesisFileError) -> [UInt8]? {
        if isEmbedded { return EmbeddedFiles.content(of: path) }
        do throws(InputError) {
            return try InputFile.textBytes(path, kind)
        } catch {
            if error.isMissing { return nil }
            throw GenesisFileError(error, file: path)
        }
    }

    func load(cache: GenesisCache? = nil) throws(NetworkError) -> NetworkDefinition {
        let (genesis, notes): (Genesis, [String])
        do throws(GenesisFileError) {
            guard let json = try contents(genesisPath, .genesis) else { throw .unreadable(file: genesisPath) }
            (genesis, notes) =
                if let cache { try cache.parse(json, file: genesisPath) } else {
                    try GenesisFile.parse(json, file: genesisPath)
                }
        } catch {
            throw .genesis(error)
        }
        var network = NetworkDefinition(name: name, genesis: genesis)
        network.notes = notes
        // Standard input has no sibling files.
        guard genesisPath != "-" else { return network }
        let (bootnodes, expected) = (sibling("bootnodes.txt"), sibling("expected.json"))
        if let text = try optional(bootnodes, .nodes) {
            (network.bootnodes, network.nodeLists) = try Self.bootnodes(text, file: bootnodes)
            network.records = NetworkDefinition.records(in: text)
        }
        if let json = try optional(expected, .expectation) {
            network.expected = try ExpectedGenesis.parse(json, file: expected)
        }
        return network
    }

    /// The content of a file that may be absent; throws if it exists but can't be read.
    private func optional(_ path: String, _ kind: InputKind) throws(NetworkError) -> [UInt8]? {
        do throws(GenesisFileError) { return try contents(path, kind) } catch { throw .genesis(error) }
    }

    /// Parses enode URLs, records and URLs of node lists (`NodeLines`).
    static func bootnodes(
        _ text: [UInt8], file: String
    ) throws(NetworkError) -> (nodes: [EnodeURL], lists: [NodeListURL]) {
        let entries: [NodeLines.Entry]
        do throws(NodeLinesError) {
            entries = try NodeLines.read(String(decoding: text, as: UTF8.self))
        } catch {
            throw .bootnode(file: file, line: error.line)
        }
        var bootnodes: [EnodeURL] = []
        var lists: [NodeListURL] = []
        for entry in entries {
            switch entry.node {
            case .list(let list): lists.append(list)
            case .enode(let url) where url.host != nil: bootnodes.append(url)
            case .record(let record):
                guard let contact = NodeContact(record) else { throw .bootnode(file: file, line: entry.line) }
                bootnodes.append(contact.enode)
            case .enode: throw .bootnode(file: file, line: entry.line)
            }
        }
        return (bootnodes, lists)
    }

    // MARK: Finding

    private enum Kind {
        case file
        case folder
    }

    /// Finds the network of a name or a path.
    static func find(_ name: String) throws(NetworkError) -> NetworkFolder {
        try find(name, in: genesisFolders(for: name))
    }

    /// Finds the network of a name or a path; names are looked up in `folders`. A built-in name is never a path.
    static func find(_ name: String, in folders: @autoclosure () -> [String]) throws(NetworkError) -> NetworkFolder {
        let file = "genesis.json"
        let last = URL(fileURLWithPath: name).deletingPathExtension().lastPathComponent
        switch embeddedNames.contains(name) ? nil : kind(of: name) {
        case .file: return NetworkFolder(name: last, genesisPath: name)
        case .folder where kind(of: "\(name)/\(file)") == .file:
            return NetworkFolder(name: last, genesisPath: "\(name)/\(file)")
        case .folder, nil: break
        }
        let folders = folders()
        // Only names are looked up, not paths such as "../x".
        if !name.isEmpty, !name.contains("/"), !name.hasPrefix(".") {
            for folder in folders where kind(of: "\(folder)/\(name)/\(file)") == .file {
                return NetworkFolder(name: name, genesisPath: "\(folder)/\(name)/\(file)")
            }
            let path = "Genesis/\(name)/\(file)"
            if EmbeddedFiles.paths.contains(path) {
                return NetworkFolder(name: name, genesisPath: path, isEmbedded: true)
            }
        }
        throw .unknown(name: name, searched: folders)
    }

    private static func kind(of path: String) -> Kind? {
        // `FileManager` can't see standard input. Leave that to `InputFile`.
        guard path != "-" else { return .file }
        var isFolder: ObjCBool = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) else { return nil }
        return isFolder.boolValue ? .folder : .file
    }

    /// Returns `$STARLING_GENESIS` if it is set, and otherwise the existing directories named `Genesis`, nearest first.
    ///
    /// Those are never searched for a built-in name: they may be from an old checkout, or belong to another user.
    static func genesisFolders(for name: String) -> [String] {
        if let folder = ProcessInfo.processInfo.environment["STARLING_GENESIS"], !folder.isEmpty { return [folder] }
        guard !embeddedNames.contains(name) else { return [] }
        var starts = [URL(fileURLWithPath: UserPath(".").absolute)]
        if let executable = Bundle.main.executableURL {
            starts.append(executable.resolvingSymlinksInPath().deletingLastPathComponent())
        }
        var folders: [String] = []
        for start in starts {
            var folder = start
            while true {
                let candidate = folder.appendingPathComponent("Genesis").path
                if kind(of: candidate) == .folder, !folders.contains(candidate) { folders.append(candidate) }
                guard folder.path != "/" else { break }
                folder.deleteLastPathComponent()
            }
        }
        return folders
    }

    /// The names of the networks embedded in the binary, sorted.
    static var embeddedNames: [String] {
        EmbeddedFiles.paths.filter { $0.hasSuffix("/genesis.json") }.map { String($0.split(separator: "/")[1]) }
    }
}
