import Foundation
import Testing

/// A page that names what is gone misleads: names on the pages of modules and paths on all pages are looked up.
@Suite("The pages name what exists")
struct NamedPlaceTests {
    @Test func thereArePages() { #expect(Page.ofModules.count >= 30) }

    /// ``Type/member(_:)`` on a module's page is something that the module's code names.
    @Test func linksAreInTheModule() {
        let modules = Dictionary(grouping: Checkout.sources, by: \.module).mapValues { WordCount($0) }
        let all = WordCount(Checkout.sources)
        for page in Page.ofModules {
            let module = page.path.components(separatedBy: "/")[2]
            // `Starling` brings the others.
            guard let words = module == "Starling" ? all : modules[module] else { continue }
            for (number, line) in page.lines.enumerated() where line.has("``") {
                for link in line.matches(of: /``([\w\/.]+)[^`]*``/) {
                    let missing = link.1.split { "/.".contains($0) }.filter { $0 != module && words[String($0)] == 0 }
                    #expect(missing.isEmpty, "\(page.path):\(number + 1): \(module) has no \(link.1)")
                }
            }
        }
    }

    /// `MODULE/FOLDER/File.swift` and `Tests/Interop/run`.
    @Test func pathsAreThere() {
        let path = /(?:^|[ `(])((?:Sources|Tests|Examples|Tools|docs|Testnet|Genesis)\/[\w\/.+-]*\w)/
        let folders = ["Sources/", "Tests/", "Examples/", "Tools/", "docs/", "Testnet/", "Genesis/"]
        for page in Page.ofModules + Page.forUsers {
            for (number, line) in page.lines.enumerated() where line.has("/") {
                var places: [(path: Substring, isThere: Bool)] = []
                let files = line.has(".swift`") ? line.matches(of: /`(\w+)\/([\w\/+]+\.swift)`/) : []
                for match in files where match.1 != "Sources" {
                    let module = Module.all.first { $0.name == match.1 }
                    let path = "Sources/\(module?.layer ?? "")/\(match.1)/\(match.2)"
                    places.append((match.0, isThere(Checkout.root.appendingPathComponent(path))))
                }
                for match in folders.contains(where: line.has) ? line.matches(of: path) : [] {
                    // A path below Sources may be one of the reader's package.
                    let folders = match.1.split(separator: "/").map(String.init)
                    guard folders[0] != "Sources" || Module.layers.contains(folders[1]) else { continue }
                    places.append((match.1, isThere(Checkout.root.appendingPathComponent(String(match.1)))))
                }
                for place in places where !place.isThere {
                    Issue.record("\(page.path):\(number + 1): there is no \(place.path)")
                }
            }
        }
    }

    private func isThere(_ file: URL) -> Bool { FileManager.default.fileExists(atPath: file.path) }
}

extension String {
    /// `contains`, without a minute for regular expressions and characters in a debug build.
    fileprivate func has(_ text: String) -> Bool { withCString { strstr($0, text) != nil } }
}
