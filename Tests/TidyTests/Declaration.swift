import Foundation

/// A declaration, as far as lines of formatted code show it.
struct Declaration: Sendable {
    enum Access: Int, Sendable, Comparable {
        case own, package, `public`

        static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
    }

    /// `struct`, `func`, `case`, …; an extension is one too.
    let kind: String
    /// The names that it declares: several of `case a, b`. An extension of a nested type has one with dots.
    var names: [String]
    /// What is written, or follows from the place: the requirements of a protocol and the cases of an enum are as its type.
    let access: Access
    /// The lines with the declaration, by index, its body included.
    let first: Int
    var last: Int
    let indent: Int
    /// The index of the declaration of the type that this is a member of.
    let owner: Int?

    var name: String { names[0] }
    var lineCount: Int { last - first + 1 }
    var isType: Bool { Self.types.contains(kind) }
    var isFunction: Bool { kind == "func" || kind == "init" }

    static let types: Set = ["struct", "enum", "class", "actor", "protocol", "extension"]
    static let members: Set = ["func", "init", "var", "let", "case", "typealias", "associatedtype", "subscript"]
    static let modifiers: Set = [
        "public", "package", "internal", "private", "fileprivate", "static", "mutating", "final", "indirect", "lazy",
        "nonisolated", "consuming", "borrowing", "override", "weak", "unowned", "required", "convenience", "isolated",
        "prefix", "postfix", "nonmutating", "distributed",
    ]
}

extension Declaration {
    /// The types of a file and their members, and what is declared beside them; nothing that is local to a function.
    ///
    /// A declaration ends at the first line that closes at its own indentation; one whose signature is wrapped opens its body on
    /// the line of its indentation that ends with a brace.
    static func all(in file: SourceFile) -> [Declaration] {
        var scan = DeclarationScan(file: file)
        for line in file.lines.indices where file.lines[line].isCode { scan.read(line) }
        return scan.found
    }
}

private struct DeclarationScan {
    let file: SourceFile
    var found: [Declaration] = []
    /// The declarations whose bodies are open.
    private var open: [Int] = []
    /// The one whose signature goes on.
    private var wrapped: Int?

    private static let initials: [Bool] = {
        var initials = [Bool](repeating: false, count: 256)
        let words = Declaration.types.union(Declaration.members).union(Declaration.modifiers)
        for first in words.compactMap(\.utf8.first) { initials[Int(first)] = true }
        initials[Int(UInt8(ascii: "@"))] = true
        return initials
    }()

    init(file: SourceFile) { self.file = file }

    mutating func read(_ line: Int) {
        let (indent, first) = (file.lines[line].indent, file.first(line))
        if let index = wrapped, found[index].indent == indent {
            let goesOn = ")]{".utf8.contains(first) || file.begins(line, with: "where ")
            if goesOn, file.last(line) == UInt8(ascii: "{") {
                open.append(index)
                wrapped = nil
            } else if goesOn {
                found[index].last = line
            } else {
                wrapped = nil
            }
            if goesOn { return }
        }
        if first == UInt8(ascii: "}") {
            if let index = open.last, found[index].indent == indent {
                found[index].last = line
                // `} didSet {` and the like don't occur at the end of a declaration.
                open.removeLast()
            }
            return
        }
        guard Self.initials[Int(first)], wrapped.map({ found[$0].indent >= indent }) ?? true else { return }
        while let last = open.last, found[last].indent >= indent { open.removeLast() }
        let owner = open.last
        // What is deeper than a member is local to it, or conditional.
        if let owner, !found[owner].isType || found[owner].indent + 8 < indent { return }
        guard let declaration = declaration(line, owner) else { return }
        found.append(declaration)
        if file.last(line) == UInt8(ascii: "{") {
            open.append(found.count - 1)
        } else if file.last(line) != UInt8(ascii: "}") {
            wrapped = found.count - 1
        }
    }

    private func declaration(_ line: Int, _ owner: Int?) -> Declaration? {
        var words = Words(file: file, line: line)
        var access: Declaration.Access?
        var kind = ""
        while let word = words.next() {
            switch word {
            case "public": access = access ?? .public
            case "package": access = access ?? .package
            case "private", "fileprivate", "internal": access = access ?? .own
            // `class func` is a modifier too, which nobody here uses.
            default: if !Declaration.modifiers.contains(word) { kind = word }
            }
            if !kind.isEmpty { break }
        }
        guard Declaration.types.contains(kind) || Declaration.members.contains(kind) else { return nil }
        let ownerType = owner.map { found[$0] }
        if kind == "case", ownerType?.kind != "enum" { return nil }
        let isPart = kind == "case" || ownerType?.kind == "protocol"
        return Declaration(
            kind: kind, names: names(kind, words, line), access: isPart ? ownerType?.access ?? .own : access ?? .own,
            first: line, last: line, indent: file.lines[line].indent, owner: owner)
    }

    private func names(_ kind: String, _ words: Words, _ line: Int) -> [String] {
        if kind == "init" || kind == "subscript" { return [kind] }
        let rest = file.text(words.position, file.lines[line].end)
        if kind == "case" || kind == "let" || kind == "var" { return Self.list(rest) }
        if kind == "extension", rest.hasPrefix("[") { return [rest.contains(": ") ? "Dictionary" : "Array"] }
        let end = rest.utf8.firstIndex { " (:{<".utf8.contains($0) } ?? rest.endIndex
        // An operator begins with one of them.
        let isOperator = kind == "func" && !(rest.first?.isLetter ?? false) && !"_`".contains(rest.first ?? "_")
        let name = isOperator ? rest.prefix { $0 != " " && $0 != "(" } : rest[..<end]
        return [name.filter { $0 != "`" }]
    }

    /// The names in `a, b(Int, c: Int) = 1`, or in `a: (Int, Int)`.
    private static func list(_ text: String) -> [String] {
        var names: [String] = []
        var (depth, name, isName, last) = (0, "", true, UInt8(0))
        for byte in text.utf8 {
            defer { last = byte }
            switch byte {
            case UInt8(ascii: ">") where last == UInt8(ascii: "-"): break
            case UInt8(ascii: "("), UInt8(ascii: "["), UInt8(ascii: "<"): (depth, isName) = (depth + 1, false)
            case UInt8(ascii: ")"), UInt8(ascii: "]"), UInt8(ascii: ">"): depth -= 1
            case UInt8(ascii: "{"), UInt8(ascii: "\""): return name.isEmpty ? names : names + [name]
            case UInt8(ascii: ",") where depth == 0:
                if !name.isEmpty { names.append(name) }
                (name, isName) = ("", true)
            case UInt8(ascii: " "), UInt8(ascii: "`"): if !name.isEmpty { isName = false }
            case UInt8(ascii: ":"), UInt8(ascii: "="): isName = false
            default: if isName, depth == 0 { name.unicodeScalars.append(Unicode.Scalar(byte)) }
            }
        }
        return name.isEmpty ? (names.isEmpty ? ["_"] : names) : names + [name]
    }
}

/// The words of a line until its declaration's name: attributes are left out, and what is in parentheses.
private struct Words {
    let file: SourceFile
    let end: Int
    var position: Int

    init(file: SourceFile, line: Int) {
        (self.file, position, end) = (file, file.lines[line].text, file.lines[line].end)
    }

    mutating func next() -> String? {
        let (start, end) = (position, end)
        guard start < end else { return nil }
        let (stop, next, isAttribute) = file.withBytes { bytes -> (Int, Int, Bool) in
            var at = start
            while at < end, bytes[at] != 32, bytes[at] != 40, bytes[at] != 60, bytes[at] != 63 { at += 1 }
            let stop = at
            // `init(…)` and `subscript(…)` are words; `@available(…)` and `private(set)` take their parentheses along.
            if at < end, bytes[at] == 40 {
                var depth = 0
                repeat {
                    if bytes[at] == 40 { depth += 1 } else if bytes[at] == 41 { depth -= 1 }
                    at += 1
                } while at < end && depth > 0
            }
            while at < end, bytes[at] == 32 { at += 1 }
            return (stop, at, bytes[start] == 64)
        }
        let word = file.text(start, stop)
        position = next
        return isAttribute ? self.next() : word
    }
}
