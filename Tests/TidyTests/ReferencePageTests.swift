import Testing

/// The page of `Starling` opens the reference: the names that programs begin with, by task. `PageTests` hold its examples.
/// `Tests/API/run` checks that `import Starling` provides each name.
@Suite("The reference opens with a hundred names")
struct ReferencePageTests {
    static let page = (Checkout.text("Sources/Program/Starling/Starling.docc/Starling.md") ?? "")
        .split(separator: "\n", omittingEmptySubsequences: false).map(String.init)

    @Test func eachNameIsListedOnce() {
        let items = Self.page.filter { $0.hasPrefix("- ``") }
        let names = items.flatMap { $0.matches(of: /``([^`]+)``/).map { String($0.1) } }
        #expect((80...120).contains(names.count), "\(names.count) names")
        #expect(Set(names).count == names.count)
        for item in items { #expect(item.contains(": "), "\(item) doesn't say what it is for") }
    }
}
