"""Tests the Swift parser and the rules in Tools/Conventions."""

import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tools" / "Conventions"))

from check import RULES, main
from declaration_rules import INTERNAL_MODULES
from doc_rules import REFERENCE_PAGE
from layering_rules import P2P_MODULES
from project import MANIFEST, Project
from release_rules import FORMATS, RELEASES, SWIFT_CLAIMS, VERSION
from size_rules import measure_types
from source import SourceFile
from statement_rules import BASELINE

FILE = "Sources/Low/A/A.swift"
ARTICLE = "Sources/Low/A/A.docc/A.md"

FUNCTIONS = """\
struct A {
    func one() {
        two()
    }
    func two(
        _ a: Int
    ) throws {
        if a > 0 {
        }
    }
    func three(_ a: Int) -> [(number: Int, line: String)]
    {
    }
    func required(
        _ a: Int
    ) -> Int
    init(_ a: Int) { self.a = a }
    init(
        _ a: Int
    ) {
        func inner() {
        }
    }
}
"""

TYPES = """\
struct A {
    let one: Int
    struct B {
        func inner() {}
        init() {
        }
    }
}

extension A {
    func more(
        _ a: Int
    ) {
    }
}

extension A.B {
}
"""

PUBLIC_DECLARATIONS = """\
/// Documented.
public protocol Shape: Sendable {
    /// Documented.
    var area: Int { get }
    func scaled(by factor: Int) -> Self
}

public struct Square {
    public var side: Int
    /// Documented.
    @inlinable
    public var isEmpty: Bool { side == 0 }
    @inlinable public mutating func reset() {}
    public init(side: Int) { self.side = side }
    public static func < (left: Self, right: Self) -> Bool { left.side < right.side }
    func hidden() { let area = 1 }
}

extension Square: Shape {
    public var area: Int { side * side }
    public func scaled(by factor: Int) -> Self { self }
    public var description: String { "" }
}

extension Square {
    public subscript(index: Int) -> Int { index }
}
"""

UNUSED_DECLARATIONS = """\
struct Counter {
    package var total = 0
    package var half: Int { total / 2 }  // half of it
    package func reset() {}
    public func open() {}
}

/// `Counter.half`
let counter = Counter()
let text = "\\(counter.reset())"
"""


def manifest(**layers):
    """Returns a Package.swift. The modules of the first layer are on line 2."""
    return {MANIFEST: "".join(f'let x = layer("{name}", [\n{modules}\n    ])\n' for name, modules in layers.items())}


def block(header, lines, body="// comment"):
    """Returns a declaration with the given total number of lines."""
    return header + " {\n" + f"    {body}\n" * (lines - 2) + "}\n"


@contextlib.contextmanager
def project_with(files):
    with tempfile.TemporaryDirectory() as directory:
        for path, text in files.items():
            file = Path(directory, path)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text, encoding="utf-8")
        yield Project(Path(directory))


class ParserTests(unittest.TestCase):
    def test_wrapped_signatures(self):
        functions = [each for each in SourceFile(FILE, FUNCTIONS).declarations if each.is_function]
        extents = [(function.first, function.line_count) for function in functions]
        self.assertEqual(extents, [(2, 3), (5, 6), (11, 3), (14, 3), (17, 1), (18, 6)])

    def test_sizes_include_extensions_and_exclude_nested_types(self):
        sizes = [(size.name, size.lines, size.functions) for size in measure_types([SourceFile(FILE, TYPES)])]
        self.assertEqual(sizes, [("A", 9, 1), ("A.B", 7, 2)])

    def test_name_lists(self):
        file = SourceFile(FILE, "enum E {\n    case a, b(Int, c: () -> Int), `default`\n}\n")
        self.assertEqual(file.declarations[1].names, ["a", "b", "default"])

    def test_imports(self):
        text = '@_exported public import A\nimport struct B.C\n// import D\nlet s = """\nimport E\n"""\nimport F\n'
        self.assertEqual(SourceFile(FILE, text).imports, {"A": 1, "B": 2, "F": 7})


class CommandTests(unittest.TestCase):
    def test_errors_fail(self):
        with project_with({FILE: "\ntry! f()"}) as project, contextlib.redirect_stdout(io.StringIO()) as output:
            self.assertEqual(main(project, []), 1)
        self.assertIn(f"{FILE}:2: error: 'try!'", output.getvalue())

    def test_stale_exceptions_only_warn(self):
        for rule in ("type_size", "unused_declarations"):
            with project_with({}) as project, contextlib.redirect_stdout(io.StringIO()) as output:
                self.assertEqual(main(project, [rule]), 0)
            self.assertRegex(output.getvalue(), r"^Tools/Conventions/\w+\.py:\d\d+: warning: ")

    def test_every_rule_has_a_test(self):
        self.assertEqual([name for name in RULES if not hasattr(RuleTests, f"test_{name}")], [])


class RuleTests(unittest.TestCase):
    """Each test checks the rule that it is named after."""

    def expect(self, files, *locations):
        """Asserts that the rule reports errors at exactly these locations."""
        rule = RULES[self.id().rpartition(".test_")[2]]
        with project_with(files) as project:
            errors = [f"{each.path}:{each.line}" for each in rule(project) if each.severity == "error"]
        self.assertCountEqual(errors, locations, files)

    def expect_banned(self, *lines, except_in="Tests/ATests/A.swift"):
        for line in lines:
            self.expect({FILE: f"// {line}\n{line}\n", except_in: line}, f"{FILE}:2")

    def test_sans_io(self):
        self.expect_banned("Date()", "actor A {}", "a.shuffled()", ".random(in: r)", except_in="Sources/L/Files/A.swift")
        self.expect({FILE: "let factor = Int.random(in: r, using: &generator)"})

    def test_banned_constructs(self):
        self.expect_banned("try! f()", "a as! B", "fatalError()", "f()  // TODO", "f()  // FIXME", ".unsafeFlags([])")

    def test_no_deprecations(self):
        self.expect_banned('@available(*, deprecated, renamed: "b")', "@available(swift, deprecated: 6)", "        *, deprecated,")
        self.expect({FILE: 'warn("the option is deprecated, so remove it")'})

    def test_sanitized_output(self):
        self.expect_banned("Swift.print(a)", "fputs(a, b)", except_in="Sources/L/CommandSupport/Output.swift")
        self.expect_banned("print(a)", except_in="Sources/L/CommandSupport/A.swift")
        self.expect({FILE: "console.print(fingerprint())"})

    def test_tcp_options(self):
        self.expect_banned(".socketOption(.tcp_nodelay)")

    def test_terminal_detection(self):
        self.expect_banned("isatty(1)", except_in="Sources/Core/Files/OutputDescriptor.swift")

    def test_eth_versions(self):
        self.expect_banned("version == .eth68", except_in="Sources/L/EthWire/A.swift")

    def test_plaintext_transports(self):
        self.expect_banned("struct A: PacketSealV4 {}", except_in="Sources/L/Simulator/A.swift")
        self.expect_banned("Session(plainWith: a)", "SealV4()", except_in="Sources/L/RLPx/A.swift")

    def test_mock_signatures(self):
        self.expect_banned("Curve.$standIn.withValue(a)", except_in="Sources/L/Fuzzer/A.swift")

    def test_shared_results(self):
        self.expect_banned("SharedResults.current.withValue(a)", except_in="Sources/L/Simulator/A.swift")

    def test_plain_statements(self):
        packed = ["(a, self.b) = (f(g(x)), y)", "if c { (a, b) = (x, y) }", "let (a, b): (A, B) =\n    (x, y)"]
        for statement in [*packed, "var a: A = A()", "let a: A.B<C> = try A.B(x)"]:
            self.expect({FILE: statement}, f"{FILE}:1")
        self.expect({FILE: 'let (a, b) = f(x, y)\n(a, b) = (x ?? y).pair\n(a, b) == (x, y)\nlet a: A = .init("var a: A = A()")\nlet b: A = AB()'})
        self.expect({FILE: "if case let (a?, b?) = (x, y) {}\n(a, b) = (f(x, y)).pair"})
        old = {BASELINE: f"{FILE} packed 1\n"}
        self.expect(old | {FILE: packed[0]})
        self.expect(old | {FILE: "\n".join(packed[:2])}, f"{FILE}:1", f"{FILE}:2")
        self.expect(old | {FILE: ""}, f"{BASELINE}:1")

    def test_file_length(self):
        for path in (FILE, "Tests/A/A.swift", "Examples/A/A.swift"):
            self.expect({path: "\n" * 599, "Tests/A/.build/A.swift": "\n" * 600})
            self.expect({path: "\n" * 600}, f"{path}:1")

    def test_function_length(self):
        self.expect({FILE: block("func a()", 60) + block("func b()", 61)}, f"{FILE}:61")

    def test_type_size(self):
        for name, lines, body in (("A", 400, "// comment"), ("A", 42, "func f() {}"), ("QBFT", 600, "func f() {}")):
            self.expect({FILE: block(f"struct {name}", lines, body)})
            self.expect({FILE: block(f"struct {name}", lines + 1, body)}, f"{FILE}:1")

    def test_doc_comments(self):
        self.expect({FILE: PUBLIC_DECLARATIONS}, *(f"{FILE}:{line}" for line in (5, 8, 9, 13, 26)))

    def test_internal_modules(self) -> None:
        modules = manifest(Low=", ".join(f'module("{name}")' for name in INTERNAL_MODULES))
        file = f"Sources/Low/{min(INTERNAL_MODULES)}/A.swift"
        self.expect(modules | {file: "@_exported public import B\n// public\npackage struct A {}\n", FILE: "public struct A {}\n"})
        self.expect(modules | {file: "public enum A {\n    case a\n}\npublic func f() {}\n"}, f"{file}:1", f"{file}:4")
        self.expect(modules | {file: "extension B {\n    @inlinable public static var b: Int { 1 }\n}\n"}, f"{file}:2")
        self.expect({}, *["Package.swift:1"] * len(INTERNAL_MODULES))

    def test_unused_declarations(self):
        self.expect({FILE: UNUSED_DECLARATIONS, "Tests/A/A.swift": "counter.half"}, f"{FILE}:3", f"{FILE}:10")
        self.expect({FILE: UNUSED_DECLARATIONS, "Tools/A/A.swift": "counter.half", "Examples/A/A.swift": "text"})

    def test_modules_found(self):
        self.expect({}, "Package.swift:1", "Sources:1")

    def test_module_directories(self):
        files = manifest(Low='module("A"), module("B")') | {FILE: "", "Sources/Low/C/C.swift": "", "Sources/x": ""}
        self.expect(files, "Package.swift:2", "Sources/Low/C:1", "Sources/x:1")

    def test_architecture_table(self):
        def table(**layers):
            rows = "".join(f"| {layer} | `{name}` | A job |\n" for layer, names in layers.items() for name in names)
            return manifest(Low='module("A"), module("B")', High='module("C")') | {"ARCHITECTURE.md": "## Modules\n" + rows}

        self.expect(table(Low="BA", High="C"))
        self.expect(table(High="C", Low="AB"), "ARCHITECTURE.md:2")
        self.expect(table(Low="AB"), "ARCHITECTURE.md:2")
        self.expect(table(Low="A", High="BC"), "ARCHITECTURE.md:2", "ARCHITECTURE.md:3")

    def test_declared_imports(self):
        files = manifest(Low='module("A", "B C")') | {FILE: "import B\nimport D\nimport Glibc"}
        self.expect(files, f"{FILE}:2", "Package.swift:2")

    def test_layer_order(self):
        self.expect(manifest(Low='module("A", "B")', High='module("B"), module("C", "A B")'), "Package.swift:2")

    def test_p2p_dependencies(self):
        def library(imports, other=""):
            return manifest(Low=f'module("P2P", "{" ".join(imports)}"),\n{other}')

        self.expect(library(P2P_MODULES, 'module("RLP", "EVM")'), "Package.swift:3")
        self.expect(library(P2P_MODULES - {"RLP"}), "Package.swift:1")
        self.expect(library(P2P_MODULES) | {"Sources/L/RLP/A.swift": "import Foundation"}, "Sources/L/RLP/A.swift:1")

    def test_kernel_independence(self):
        paths = ["Sources/L/NodeCore/A.swift", "Tests/P2P/TopicsTests/A.swift"]
        self.expect(dict.fromkeys([FILE, *paths], "import StarlingBlocks"), *(f"{path}:1" for path in paths))
        self.expect({}, "Tests:1")

    def test_lab_independence(self):
        def package(core="", commands="", tools="Cluster", lab="Lab"):
            return manifest(
                Core=f'module("A", "{core}")',
                **{lab: 'module("Simulator", "A"), module("Cluster", "A")'},
                CLI=f'module("CommandSupport"), module("NodeCommands", "{commands}"),\nmodule("Tools", "{tools}")',
            )

        self.expect(package(commands="A CommandSupport"))
        self.expect(package(core="Simulator"), "Package.swift:2")
        self.expect(package(commands="Cluster"), "Package.swift:8")
        self.expect(package(commands="Tools"), "Package.swift:9")
        self.expect(package(lab="Renamed"), "Package.swift:1")

    def test_pinned_versions(self):
        files = {MANIFEST: '.package(url: "https://example.org/A.git")', "Tools/versions": "https://example.org/A 1.0"}
        self.expect(files)
        self.expect(files | {"Tools/versions": ""}, "Package.swift:1")
        self.expect(files | {"Package.resolved": '"identity" : "a"\n"identity" : "b"'}, "Package.resolved:2")
        self.expect(files | {"Package.resolved": "{}"}, "Package.resolved:1")

    def test_releases(self):
        files = {RELEASES: "0123abcd 0.9.0", VERSION: 'let text = "0.10.0"', FORMATS: "| 2-a | 0123abc, format 2 |"}
        self.expect(files)
        self.expect(files | {VERSION: 'let text = "0.9.0"'}, f"{VERSION}:1")
        self.expect(files | {FORMATS: ""}, f"{RELEASES}:1")
        self.expect({}, f"{RELEASES}:1", f"{VERSION}:1")

    def test_swift_version(self):
        files = dict.fromkeys(SWIFT_CLAIMS, "swift:6.3.1-bookworm") | {MANIFEST: "// swift-tools-version: 6.3.1\n"}
        self.expect(files | {"README.md": "Swift 6.3.1 or newer"})
        self.expect(files | {"README.md": "Swift 6.2 or newer", "Dockerfile": ""}, "README.md:1", "Dockerfile:1")

    def test_examples_found(self):
        self.expect({}, "Examples:1")

    def test_example_readmes(self):
        self.expect({"Examples/A/a.py": ""}, "Examples/A/README.md:1", "Examples/README.md:1")
        files = {MANIFEST: '.executable(name: "a")', "Examples/README.md": "[A](A/README.md)"}
        self.expect(files | {"Examples/A/README.md": "swift run a\nswiftpm quick run b"}, "Examples/A/README.md:2")

    def test_swift_examples(self):
        for name, limit in (("A", 150), ("GroupChat", 15)):
            files = {f"Examples/{name}/A.swift": "\n" * limit}
            self.expect(files, "Package.swift:1")
            files |= {MANIFEST: f'example("{name}")', f"Examples/{name}/B.swift": "\n"}
            self.expect(files, f"Examples/{name}/A.swift:1")

    def test_pages_found(self):
        self.expect({}, "Sources:1")

    def test_module_articles(self):
        self.expect(manifest(Low='module("A"), system("CLib"),\nmodule("Chain")') | {ARTICLE: ""}, "Package.swift:3")

    def test_symbol_links(self):
        self.expect({FILE: "func run() {}  // gone", ARTICLE: "``A/run()``\n``A/gone(_:)``"}, f"{ARTICLE}:2")

    def test_file_paths(self):
        text = f"`A/A.swift` `{FILE}` `Sources/App/main.swift`\n`A/B.swift`\nTools/gone\n`Sources/Low/B`"
        for page in (ARTICLE, "docs/a.md"):
            self.expect(manifest(Low='module("A")') | {FILE: "", page: text}, f"{page}:2", f"{page}:3", f"{page}:4")

    def test_markdown_links(self):
        text = "[a](../README.md#whats-new) [b](https://example.org)\n[c](gone.md)\n[d](#whats-new)"
        self.expect({"README.md": "## What's new", "docs/a.md": text}, "docs/a.md:2", "docs/a.md:3")

    def test_swift_snippets(self):
        text = "```swift\na()\n  b()\n```\n```swift\nc()\n```\n```swift\n// swift-tools-version: 6.3\n```"
        self.expect({"README.md": text, "Examples/A/A.swift": "    a()\n    b()", FILE: "c()"}, "README.md:5")

    def test_reference_index(self):
        def index(count, extra=""):
            return {REFERENCE_PAGE: "".join(f"- ``A{number}``: text\n" for number in range(count)) + extra}

        self.expect(index(80))
        self.expect(index(120))
        self.expect(index(79), f"{REFERENCE_PAGE}:1")
        self.expect(index(121), f"{REFERENCE_PAGE}:1")
        self.expect(index(80, "- ``A0``: text\n- ``B``"), f"{REFERENCE_PAGE}:81", f"{REFERENCE_PAGE}:82")


if __name__ == "__main__":
    unittest.main()
