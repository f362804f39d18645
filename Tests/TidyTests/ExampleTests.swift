import Foundation
import Testing

/// Examples are for people who begin: each is short, has a page that says how to run it, and is built with everything else.
@Suite("Examples are short, built and explained")
struct ExampleTests {
    /// The maximum number of lines of all Swift files of an example.
    static let limit = 150

    /// Examples with another limit, and why.
    static let exceptions: [String: (lines: Int, reason: String)] = [
        "GroupChat": (15, "the first program of the networking library"),
        "Calculator": (25, "the first request/response protocol"),
        "HotStuff": (240, "two kinds of votes with their proofs, and timers that bring validators into one round"),
        "Stake": (165, "a chain that grows without a quorum, and finality on top of it"),
        "Onion": (245, "a packet format, a mix and their program"),
        "Membership": (265, "a ring signature, a forum, an RLN verifier and their program"),
        "Cheques": (285, "a ledger, a credit protocol, a test chain and their program"),
        "StoreAndForward": (280, "a bundle format, a bounded store on disk and their program"),
    ]

    static let package = Checkout.text("Package.swift") ?? ""
    static let folders: [String] = {
        let files = Checkout.paths(in: "Examples").map { $0.split(separator: "/") }
        return Set(files.filter { $0.count > 2 }.map { String($0[1]) }).sorted()
    }()

    @Test func thereAreExamples() { #expect(Self.folders.count >= 10) }

    @Test(arguments: folders)
    func everyExampleIsExplained(_ folder: String) throws {
        let page = try #require(Checkout.text("Examples/\(folder)/README.md"), "Examples/\(folder) has no README.md")
        let index = try #require(Checkout.text("Examples/README.md"))
        #expect(index.contains("](\(folder)/README.md)"), "Examples/README.md doesn't list \(folder)")
        for command in page.matches(of: /swift run ([a-z-]+)/) {
            #expect(
                Self.package.contains(".executable(name: \"\(command.1)\""),
                "Examples/\(folder)/README.md runs \(command.1), which Package.swift doesn't have")
        }
    }

    @Test(arguments: folders)
    func everySwiftExampleIsBuiltAndShort(_ folder: String) {
        let files = Checkout.examples.filter { $0.module == folder }
        guard !files.isEmpty else { return }
        #expect(Self.package.contains("example(\"\(folder)\""), "Package.swift has no target for \(folder)")
        let lines = files.reduce(0) { $0 + $1.lines.count }
        #expect(lines <= Self.exceptions[folder]?.lines ?? Self.limit, "Examples/\(folder) has \(lines) lines")
    }
}
