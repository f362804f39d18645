import Foundation
import Testing

/// A module of Sources, as Package.swift declares it.
struct Module: CustomTestStringConvertible {
    let layer: String
    let name: String
    /// The modules of this package that it may import.
    let imports: Set<String>
    var testDescription: String { name }

    /// The layers, from the ground up.
    static let layers: [String] = manifest.matches(of: /layer\(\s*"(\w+)"/).map { String($0.1) }

    static let all: [Module] = {
        let declaration =
            /(?:module|system|name:)\(?\s*"(\w+)"(?:,\s*(?:"""([^"]*)"""|"([^"]*)")|, dependencies: \["(\w+)"\])?/
        return manifest.components(separatedBy: "= layer(").dropFirst().flatMap { part in
            let layer = part.split(separator: "\"")[1]
            let end = part.range(of: "\n    ])")?.lowerBound ?? part.endIndex
            return part[..<end].matches(of: declaration).map { match in
                let names = (match.2 ?? match.3 ?? match.4 ?? "").split { !$0.isLetter && !$0.isNumber }
                return Module(layer: String(layer), name: String(match.1), imports: Set(names.map(String.init)))
            }
        }
    }()

    private static let manifest = Checkout.text("Package.swift") ?? ""
}

@Suite("Architecture: Package.swift, the folders, the import lines and ARCHITECTURE.md agree")
struct LayeringTests {
    static let actual: [String: Set<String>] = {
        var imports: [String: Set<String>] = [:]
        for file in Checkout.sources { imports[file.module, default: []].formUnion(file.imports) }
        return imports
    }()

    /// What the toolchain brings. The template of a package imports PackageDescription.
    static let system: Set = [
        "Darwin", "Dispatch", "Foundation", "FoundationNetworking", "Glibc", "Musl", "PackageDescription",
        "Synchronization",
    ]

    @Test func modulesAreThere() {
        #expect(Module.all.count >= 40)
        #expect(Checkout.sources.count > 100)
    }

    @Test func layersAreFolders() throws {
        let sources = Checkout.root.appendingPathComponent("Sources")
        func folders(_ at: URL) throws -> Set<String> {
            Set(try FileManager.default.contentsOfDirectory(atPath: at.path).filter { !$0.hasPrefix(".") })
        }
        #expect(try folders(sources) == Set(Module.layers))
        for layer in Module.layers {
            let modules = Set(Module.all.filter { $0.layer == layer }.map(\.name))
            #expect(try folders(sources.appendingPathComponent(layer)) == modules, "\(layer)")
        }
    }

    /// The table has a row for each module, layer by layer, in the order of Package.swift.
    @Test func thePageShowsAllModules() throws {
        let page = try #require(Checkout.text("ARCHITECTURE.md"))
        let rows = page.matches(of: /(?m)^\| (\w+) \| `(\w+)` \|/).map { "\($0.1) \($0.2)" }
        #expect(rows == Module.all.map { "\($0.layer) \($0.name)" })
    }

    @Test(arguments: Module.all)
    func importsAreThoseOfThePackage(_ module: Module) {
        let actual = (Self.actual[module.name] ?? []).subtracting(Self.system).subtracting([module.name])
        #expect(actual == module.imports, "\(module.name) imports \(actual.sorted())")
    }

    @Test(arguments: Module.all)
    func importsPointDown(_ module: Module) {
        for imported in Module.all where module.imports.contains(imported.name) {
            #expect(
                Module.layers.firstIndex(of: imported.layer) ?? 0 <= Module.layers.firstIndex(of: module.layer) ?? 0,
                "\(module.name) (\(module.layer)) imports \(imported.name) (\(imported.layer))")
        }
    }

    /// All that `import StarlingP2P` builds. Each addition lengthens the first build of every application.
    @Test func theNetworkingLibraryStandsAlone() {
        var closure: Set = ["StarlingP2P"]
        for _ in Module.all {
            for module in Module.all where closure.contains(module.name) { closure.formUnion(module.imports) }
        }
        let expected = """
            CCurl CKeccak CLibCrypto CResolver CRouters CSecp256k1 CSnappy CSpawn DequeModule DevP2P Discovery EthCrypto \
            Faults Files HeapModule KeyValue Logging NIOCore NIOPosix NodeCore NodeLists NodeRecord PeerBook Primitives RLP RLPx \
            Reach SansIO Sidecar StarlingAdmission StarlingMessaging StarlingP2P StarlingRuntime StarlingSockets Topics
            """
        #expect(closure.sorted().joined(separator: " ") == expected)
        let files = Checkout.sources.filter { closure.contains($0.module) && $0.imports.contains("Foundation") }
        #expect(files.map(\.path) == [])
    }

    /// A node without a chain is a whole node: neither the kernel nor its tests know one.
    @Test func theKernelKnowsNoChain() {
        let chain: Set = ["Chain", "Trie", "EthWire", "Storage", "Execution", "Consensus", "Gossip", "Sync", "EthNode"]
        let kernel = ["DevP2P", "Discovery", "PeerBook", "Topics", "NodeCore"]
        let tests = Checkout.tests.filter { file in kernel.contains { $0 + "Tests" == file.module } }
        #expect(!tests.isEmpty)
        for file in Checkout.sources.filter({ kernel.contains($0.module) }) + tests {
            let known = chain.intersection(file.imports)
            #expect(known.isEmpty, "\(file.path) imports \(known.sorted())")
        }
    }
}
