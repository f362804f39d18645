import Foundation

/// A page in Markdown.
struct Page: Sendable, CustomStringConvertible {
    let path: String
    let lines: [String]
    var description: String { path }

    init?(_ path: String) {
        guard let text = Checkout.text(path) else { return nil }
        self.path = path
        lines = text.components(separatedBy: "\n")
    }

    static func all(in folder: String) -> [Page] {
        Checkout.paths(in: folder).filter { $0.hasSuffix(".md") }.compactMap(Page.init)
    }

    static let ofModules = all(in: "Sources")
    static let forUsers =
        ["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"].compactMap(Page.init)
        + ["docs", "Examples", "Genesis", "Testnet"].flatMap(all)
        + ["", "P2P", "Chain", "RPC", "Testing"].flatMap { all(in: "Sources/Program/Starling\($0)") }
}
