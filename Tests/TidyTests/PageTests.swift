import Foundation
import Testing

/// The pages for users: links lead somewhere, and the code that they print is compiled.
@Suite("Pages")
struct PageTests {
    static let pages = Page.forUsers

    /// The anchors of a page's headings, as they are in links.
    private func anchors(_ page: String) -> Set<String> {
        let headings = page.components(separatedBy: "\n").filter { $0.hasPrefix("#") }
        return Set(
            headings.map { heading in
                let words = heading.drop { $0 == "#" || $0 == " " }.lowercased()
                return String(
                    words.filter { $0.isLetter || $0.isNumber || "- _".contains($0) }.map { $0 == " " ? "-" : $0 })
            })
    }

    @Test("every link leads to a file, and to a heading in it", arguments: pages)
    func links(_ page: Page) throws {
        let folder = Checkout.root.appendingPathComponent(page.path).deletingLastPathComponent()
        for link in page.lines.joined(separator: "\n").matches(of: /\]\(([^)#\s]*)#?([^)\s]*)\)/) {
            let (path, anchor) = (String(link.1), String(link.2))
            guard !path.contains("://") else { continue }
            let target =
                path.isEmpty ? Checkout.root.appendingPathComponent(page.path) : folder.appendingPathComponent(path)
            #expect(FileManager.default.fileExists(atPath: target.path), "\(page) links to \(path)")
            guard !anchor.isEmpty else { continue }
            let text = try String(contentsOf: target, encoding: .utf8)
            #expect(anchors(text).contains(anchor), "\(page) links to \(path)#\(anchor)")
        }
    }

    /// What examples and their tests have, line by line, without indentation.
    static let code = (Checkout.examples + Checkout.tests.filter { $0.module == "ExamplesTests" }).map { file in
        file.lines.indices.map { file[$0] }.joined(separator: "\n")
    }

    @Test("Swift code in a page is a part of an example", arguments: pages)
    func swiftCode(_ page: Page) {
        let blocks = page.lines.joined(separator: "\n").components(separatedBy: "```swift\n").dropFirst()
        for block in blocks.compactMap({ $0.components(separatedBy: "\n```").first }) {
            // OwnConsensusTests build the manifest.
            guard !block.hasPrefix("// swift-tools-version") else { continue }
            let lines = block.split(separator: "\n", omittingEmptySubsequences: false).map { $0.drop { $0 == " " } }
            let isCompiled = Self.code.contains { $0.contains(lines.joined(separator: "\n")) }
            #expect(isCompiled, "no example has this code of \(page):\n\(block)")
        }
    }
}
