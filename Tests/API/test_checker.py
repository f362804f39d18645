#!/usr/bin/env python3
"""Tests ./run on two compiled versions of a small package, with one case for each rule."""

import re
import shutil
import subprocess
import tempfile
import unittest
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent


@dataclass
class Case:
    """A change to the module `Old`. Declarations are written with `+` for `public`, and `$` for a prefix that is unique to the case."""

    before: str
    after: str
    # Part of the expected error, or None if the change is compatible.
    error: str | None = None
    # Afterwards, `Old` re-exports `Exported`, but only imports `Imported`.
    exported: str = ""
    imported: str = ""


def member(before: str, after: str, error: str | None = None) -> Case:
    return Case(f"+struct $ {{ {before} }}", f"+struct $ {{ {after} }}", error)


def requirement(after: str, extension: str, error: str | None = None) -> Case:
    return Case("+protocol $ { func f() }", f"+protocol $ {{ func f(); {after} }}; extension $ {{ {extension} }}", error)


STRUCT = "+struct $ { +var x = 1 }"
NO_DEFAULT = "new requirement without a default"
CASES = {
    "removed type": Case(STRUCT, "", "removed: $ struct"),
    "removed member": member("+func f() {}", "func f() {}", "removed: $.f"),
    "removed overload": member("+func f(_ a: Int) {}; +func f(_ a: Bool) {}", "+func f(_ a: Int) {}", "$.f func (_: Bool)"),
    "removed extension member": Case("extension Int { +func $() {} }", "", "removed: Int.$"),
    "name that the extractor omits": Case("+struct OldVersion$ {}", "", "removed: OldVersion$"),
    "kind of type": Case("+struct $ {}", "+class $ {}", "changed"),
    "label": member("+func f(a: Int) {}", "+func f(b: Int) {}", "changed"),
    "internal parameter name": member("+func f(a: Int, _ b: Int) {}", "+func f(a x: Int, _ y: Int) {}"),
    "parameter type": member("+func f(a: Int) {}", "+func f(a: Int?) {}", "changed"),
    "return type": member("+func f() -> Int { 1 }", "+func f() -> UInt { 1 }", "changed"),
    "property type": member("+var x = 1", "+var x = 1.0", "changed"),
    "failable initializer": member("+init(a: Int) {}", "+init?(a: Int) {}", "changed"),
    "throws": member("+func f() {}", "+func f() throws {}", "changed"),
    "throws type": member("+func f() throws(Never) {}", "+func f() throws {}", "changed"),
    "throwing getter": member("+var x: Int { 1 }", "+var x: Int { get throws { 1 } }", "changed"),
    "async": member("+func f() {}", "+func f() async {}", "changed"),
    "mutating": member("+func f() {}", "+mutating func f() {}", "changed"),
    "static": member("+func f() {}", "+static func f() {}", "changed"),
    "main actor": member("+func f() {}", "@MainActor +func f() {}", "changed"),
    "open class": Case("open class $ {}", "+class $ {}", "changed"),
    "generic constraint": member("+func f<T>(_ a: T) {}", "+func f<T: Hashable>(_ a: T) {}", "changed"),
    "constrained extension": Case("extension Array { +func $() {} }", "extension [Int] { +func $() {} }", "changed"),
    "move to an extension": Case("+struct $<T: Hashable> { +func f() {} }", "+struct $<T: Hashable> {}; extension $ { +func f() {} }"),
    "removed setter": member("+var x = 1", "+private(set) var x = 1", "changed"),
    "removed subscript setter": member("+subscript(i: Int) -> Int { get { 1 } set {} }", "+subscript(i: Int) -> Int { 1 }", "changed"),
    "added setter": member("+let x = 1", "+var x = 1"),
    "stored to computed": member("+var x = 1", "+var x: Int { get { 1 } set {} }"),
    "added parameter": member("+func f(a: Int) {}", "+func f(a: Int, b: Int) {}", "changed"),
    "added defaulted parameters": member("+func f(a: Int) {}", '+func f(s: String = "a,)", a: Int = 1 << 2, b: [Int] = [1, 2]) {}'),
    "removed default": member("+func f(a: Int = 1) {}", "+func f(a: Int) {}", "changed"),
    "removed case": Case("+enum $ { case a, b }", "+enum $ { case a }", "removed: $.b"),
    "added case": Case("+enum $ { case a }", "+enum $ { case a, b }", "new case in a released enum"),
    "added payload": Case("+enum $ { case a(x: Int) }", "+enum $ { case a(x: Int, y: Int = 0) }", "changed"),
    "removed conformance": Case("+struct $: Hashable {}", "+struct $: Equatable {}", "$ conforms Hashable"),
    "removed conformance of another module's type": Case("+protocol $ {}; extension Int: $ {}", "+protocol $ {}", "Int conforms $"),
    "added conformance": Case("+struct $ {}", "+struct $: Hashable {}"),
    "move to a re-exported module": Case(STRUCT, "", exported=STRUCT),
    "move to another module": Case(STRUCT, "", "removed: $ struct", imported=STRUCT),
    "move with an alias": Case(
        STRUCT + "; +func $f(_ a: $) {}", "+typealias $ = Imported.$; +func $f(_ a: Imported.$) {}", imported=STRUCT
    ),
    "renamed type": Case(
        "+struct $: Hashable { +enum Kind { case a }; +func f(_ a: [$]) -> Kind { .a } }",
        "@available(*, deprecated) +typealias $ = $New",
        exported="+struct $New: Hashable { +enum Kind { case a }; +func f(_ a: [$New]) -> Kind { .a } }",
    ),
    "renamed generic type": Case("+struct $<T> { +var x: T }", "+struct $New<T> { +var x: T }; +typealias $<T> = $New<T>"),
    "renamed protocol": Case(
        "+protocol $ { func f() }; +struct $S: $ { +func f() {} }; +func $g(_ a: any $) {}",
        "+protocol $New { func f() }; +typealias $ = $New; +struct $S: $New { +func f() {} }; +func $g(_ a: any $New) {}",
    ),
    "renamed type that lost a member": Case(STRUCT, "+struct $New {}; +typealias $ = $New", "removed: $.x"),
    "changed alias": Case("+typealias $ = Int", "+typealias $ = UInt", "changed"),
    "renamed member": member("+func f() {}", '+func g() {}; @available(*, deprecated, renamed: "g") +func f() { g() }'),
    "unavailable member": member("+func f() {}", "@available(*, unavailable) +func f() {}", "removed"),
    "move to a protocol extension": Case(
        "+struct $ { +func f(_ a: $) {} }", "+protocol $P {}; extension $P { +func f(_ a: Self) {} }; +struct $: $P {}"
    ),
    "new requirement": requirement("func g()", "", NO_DEFAULT),
    "new requirement with a default": requirement("mutating func g() throws", "+func g() {}"),
    "default of another type": requirement("func g(_ a: Int)", "+func g(_ a: Bool) {}", NO_DEFAULT),
    "default without a setter": requirement("var x: Int { get set }", "+var x: Int { 1 }", NO_DEFAULT),
    "constrained default": requirement("func g()", "}; extension $ where Self: Hashable { +func g() {}", NO_DEFAULT),
    "new associated type": requirement("associatedtype T", "", NO_DEFAULT),
    "new associated type with a default": requirement("associatedtype T = Int", ""),
    "new inherited protocol": Case("+protocol $ {}", "+protocol $: Equatable {}", NO_DEFAULT),
    "new inherited requirement": Case("+protocol $ {}", "+protocol $P { func g() }; +protocol $: $P {}", NO_DEFAULT),
    "requirement that is no longer called": Case("+protocol $ { func f() }", "+protocol $ {}; extension $ { +func f() {} }", "changed"),
    "removed default implementation": Case("+protocol $ { func f() }; extension $ { +func f() {} }", "+protocol $ { func f() }", "changed"),
    "new protocol": Case("", "+protocol $ { func f() }"),
}
PREFIXES = {name: f"Case{index:03}" for index, name in enumerate(CASES)}


def source(part: str) -> str:
    return "\n".join(getattr(case, part).replace("$", PREFIXES[name]) for name, case in CASES.items())


class CheckerTests(unittest.TestCase):
    root: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.root = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        imports = "@_exported import Exported\nimport Imported\n"
        cls.compile("before", Old=source("before"))
        cls.compile("after", Exported=source("exported"), Imported=source("imported"), Old=imports + source("after"))
        lower = "+struct A { +func f(a: Int, b: Int = 0) {} }; +struct B {}"
        cls.compile("whole", Lower=lower, Upper="@_exported import Lower")
        cls.compile("part", Lower=lower + "; +struct C {}", Upper="@_exported import struct Lower.A")

    @classmethod
    def compile(cls, version: str, **modules: str) -> None:
        directory = cls.root / version
        for module, text in modules.items():
            file = directory / f"Layer/{module}/{module}.swift"
            file.parent.mkdir(parents=True)
            file.write_text(text.replace("+", "public "))
            flags = ["-suppress-warnings", "-module-cache-path", str(HERE.parents[1] / ".build/api-cache"), "-I", "."]
            subprocess.run(["swiftc", "-emit-module", "-module-name", module, *flags, file], cwd=directory, check=True)

    def setUp(self) -> None:
        self.baseline = self.root / "baseline"
        shutil.rmtree(self.baseline, ignore_errors=True)

    def check(self, version: str, *options: str, status: int) -> str:
        directory = self.root / version
        command = [HERE / "run", *options, "--baseline", self.baseline, "--sources", directory, "--modules", directory]
        result = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def released(self) -> dict[str, str]:
        return {file.name: file.read_text() for file in self.baseline.glob("released/*")}

    def test_each_rule(self) -> None:
        self.check("before", "--release", status=0)
        released = self.released()
        output = self.check("after", "--save", status=1)
        errors = re.findall(r"^Old: .*(?:\n .*)*", output, re.MULTILINE)
        for name, case in CASES.items():
            with self.subTest(name):
                found = "\n".join(error for error in errors if PREFIXES[name] in error)
                if case.error is None:
                    self.assertEqual(found, "")
                else:
                    self.assertIn(case.error.replace("$", PREFIXES[name]), found)
        self.check("after", "--release", status=1)
        self.assertEqual(self.released(), released)

    def test_a_reexport_must_provide_all_that_it_did(self) -> None:
        self.check("whole", "--release", status=0)
        self.assertIn("Upper: no longer re-exports Lower", self.check("part", status=1))
        (self.baseline / "released/Upper.txt").write_text("Lower.A import\n")
        self.check("whole", "--save", status=0)

    def test_unreleased_declarations_are_recorded_and_may_go(self) -> None:
        self.check("whole", "--release", status=0)
        (self.baseline / "released/Upper.txt").unlink()
        self.assertIn("Lower C struct", self.check("part", status=1))
        self.check("part", "--save", status=0)
        self.check("part", status=0)
        self.check("whole", "--save", status=0)
        self.assertEqual((self.baseline / "unreleased.txt").read_text(), "Upper Lower import\n")

    def test_names_without_types(self) -> None:
        self.check("whole", "--release", status=0)
        (self.baseline / "released/Early.txt").write_text("A\nGone\nGone.x\n")
        with (self.baseline / "released/Upper.txt").open("a") as file:
            file.write("A.f(a:)\nA.f(a:b?:)\n")
        gone = self.baseline / "gone.txt"
        gone.write_text("# A reason.\nEarly A in Lower\nEarly Gone\n")
        self.check("whole", status=0)
        with (self.baseline / "released/Upper.txt").open("a") as file:
            file.write("A.f(a?:)\nD struct\n")
        gone.write_text("Early A in Nowhere\nUpper B\nUpper D\n")
        output = self.check("whole", status=1)
        for error in ("removed: A\n", "removed: Gone.x", "changed: A.f(a?:)", "obsolete line: Upper B", "removed: D struct"):
            self.assertIn(error, output)

    def test_a_module_that_is_not_built_is_an_error(self) -> None:
        self.compile("unbuilt", Lower="")
        (self.root / "unbuilt/Lower.swiftmodule").unlink()
        self.assertIn("-module-name Lower failed", self.check("unbuilt", "--release", status=1))


if __name__ == "__main__":
    unittest.main()
