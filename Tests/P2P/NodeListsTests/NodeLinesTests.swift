import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import Testing

@testable import StarlingNodeLists

@Suite("Nodes in texts, as people keep them")
struct NodeLinesTests {
    private static let key = try? PrivateKey(hex: String(repeating: "5a", count: 32))

    private let enode: String
    private let record: String
    private let list: String

    init() throws {
        let key = try #require(Self.key)
        var draft = NodeRecordDraft()
        draft.setAddress(.loopback)
        enode = "enode://\(key.publicKey.hex)@[::1]:30303?discport=30304"
        record = try draft.signed(seq: 1, by: key).description
        list = try NodeListURL(publicKey: key.publicKey, domain: "nodes.example.org").description
    }

    private func nodes(_ text: String) throws -> [String] {
        try NodeLines.read(text).map { entry in
            switch entry.node {
            case .enode(let url): url.description
            case .record(let record): record.description
            case .list(let url): url.description
            }
        }
    }

    /// Lines, a list in JSON, tables with a title and further columns in three dialects, and one line for an option.
    @Test func everyFormHasTheSameNodes() throws {
        let expected = [enode, record, list]
        let forms = [
            "# ours\n\(enode)  # first\n\n\t\(record)\n\(list)",
            "[\n  \"\(enode)\",\n  \"\(record)\",\n  \"\(list)\"\n]\n",
            "Our nodes\n\nname,address\n\"Berlin, Mitte\",\"\(enode)\"\nOslo,\(record)\n,\(list)\n,,\n",
            "\"name\";\"node\"\n1;\(enode)\n2;\(record)\n3;\(list)\n;\n",
            "address\towner\n\(enode)\tann\n\(record)\tbob\n\(list)\t\n",
            "\(enode),\(record), \(list)", "\u{feff}“\(enode)”\n<\(record)>\nENRTREE\(list.dropFirst(7))",
        ]
        for form in forms { #expect(try nodes(form) == expected, "\(form)") }
    }

    /// What may be a mistyped node isn't passed over as a title or a column.
    @Test func mistakesHaveTheirLine() throws {
        let wrong = [
            (enode.replacing("enode", with: "enod"), "is not an enode"),
            (record.replacing(":", with: ""), "is not an enode"),
            (String(record.dropLast(3)), "the node record in line"),
            (enode.replacing("[::1]", with: "[::1"), "the enode URL in line"),
            ("enrtree://AAAA@nodes.example.org", "line 2"), ("see: our page", "is not an enode"),
            ("10.0.0.1:30303", "is not an enode"),
        ]
        for (text, problem) in wrong {
            let error = #expect(throws: NodeLinesError.self) { try NodeLines.read("# ours\n\(text)\n\(enode)") }
            #expect(
                error?.line == 2 && error?.description.contains(problem) == true, "\(text): \(error?.description ?? "")"
            )
        }
        #expect(throws: NodeLinesError(line: 2, reason: .noNode)) { try NodeLines.read("\(enode)\nhello") }
        #expect(throws: NodeLinesError(line: 1, reason: .noNode)) { try NodeLines.read("hello\n") }
        #expect(try NodeLines.read("\n# nobody\n,,\n").isEmpty)
    }
}
