"""The rules of source compatibility between released declarations and the current ones.

Types are compared by their paths without the module, after expanding type aliases.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from declaration import DEFAULT, TYPES, Declaration

Modules = dict[str, set[Declaration]]
Located = tuple[str, Declaration]
# A dotted type name. A name that is directly followed by a colon is a label.
TYPE_NAME = re.compile(r"(?<![\w.@])[A-Za-z_]\w*(?:\.\w+)*(?![\w:])")


class Surface:
    """The current declarations, with Swift's name lookup."""

    def __init__(self, modules: Modules) -> None:
        self.modules = modules
        self.members: dict[str, list[Located]] = defaultdict(list)
        self.aliases: dict[str, str] = {}
        self.exports = {module: [d.path for d in found if d.kind == "import"] for module, found in modules.items()}
        self.named: dict[tuple[str, str], list[Located]] = defaultdict(list)
        for module, declarations in sorted(modules.items()):
            for new in sorted(declarations, key=str):
                if new.kind == "import":
                    continue
                self.members[new.owner].append((module, new))
                self.named[new.owner, new.name].append((module, new))
                # `typealias Old<T> = New<T>` renames a type like `typealias Old = New`.
                alias = re.fullmatch(r"(<.*>|) ?= (.*)\1(?: where .*)?", new.signature)
                if new.kind == "typealias" and alias:
                    self.aliases[new.path] = alias[2]

    def reach(self, module: str) -> set[str]:
        """Returns the modules, and the single declarations as `MODULE.NAME`, that importing `module` makes visible."""
        return {module}.union(*(self.reach(export) for export in self.exports.get(module, [])))

    def expand(self, text: str, self_type: str = "Self", seen: frozenset[str] = frozenset()) -> str:
        """Replaces `Self` and each type alias in `text` with the underlying type."""

        def resolve(match: re.Match[str]) -> str:
            path = ""
            for part in match[0].split("."):
                path = f"{path}.{part}" if path else self_type if part == "Self" else part
                if path in self.aliases and path not in seen:
                    path = self.expand(self.aliases[path], self_type, seen | {path})
            return path

        return TYPE_NAME.sub(resolve, text)

    def supertypes(self, path: str) -> list[str]:
        """Returns the protocols and superclasses of a type, including indirect ones."""
        direct = {new.signature for _, new in self.named[path, ""]} - {path}
        return sorted(direct.union(*map(self.supertypes, direct)))

    def lookup(self, module: str, old: Declaration) -> Iterator[Located]:
        """Yields the declarations that the name of `old` refers to in a program that imports `module`."""
        reach, owner = self.reach(module), self.expand(old.owner)
        outermost = old.path.partition(".")[0]
        for type_ in [owner, *self.supertypes(owner)]:
            for home, new in self.named[type_, old.name]:
                # An alias or a protocol can lead to any module. It has a line of its own, which checks its visibility.
                is_indirect = type_ != old.owner or (owner and outermost in self.aliases)
                if is_indirect or home in reach or f"{home}.{outermost}" in reach:
                    yield home, new

    def find(self, module: str, old: Declaration) -> list[Located]:
        """Returns the declarations that keep all uses of `old` compiling."""
        return [(home, new) for home, new in self.lookup(module, old) if self.serves(new, old)]

    def normalized(self, declaration: Declaration, owner: str) -> Declaration:
        return replace(declaration, signature=self.expand(declaration.signature, self.expand(owner)))

    def serves(self, new: Declaration, old: Declaration) -> bool:
        """Whether `new` can replace `old`, which has the same name."""
        if not old.kind:
            return accepts(labels(new), old.split()[1])
        if old.kind == "typealias" and new.kind in TYPES:
            return self.expand(old.signature) == f"= {new.path}"
        if old.kind in TYPES and new.kind == "typealias":
            target = Declaration(self.expand(new.path))
            return any(d.kind in TYPES and self.serves(d, old) for _, d in self.named[target.owner, target.name])

        new, old = self.normalized(new, old.owner), self.normalized(old, old.owner)
        # A requirement is also an interface for implementers, and a case is also a pattern, so neither can be extended.
        if old.is_requirement or old.kind == "case":
            gained_default = old.kind == "associatedtype" and new.signature.partition("= ")[0].strip() == old.signature
            return (new.kind, new.modifiers) == (old.kind, old.modifiers) and (new.signature == old.signature or gained_default)
        if new.kind != old.kind or not old.modifiers <= new.modifiers <= old.modifiers | {"settable", "open"}:
            return False
        (new_head, new_parameters, new_tail), (old_head, old_parameters, old_tail) = new.split(), old.split()
        return (new_head, new_tail) == (old_head, old_tail) and accepts(new_parameters, old_parameters)

    def has_default(self, requirement: Declaration, protocol: str) -> bool:
        """Whether an unconstrained extension implements the requirement for all types that conform to `protocol`."""
        if requirement.kind == "associatedtype":
            return "= " in requirement.signature.partition("where ")[0]
        wanted = self.normalized(requirement, protocol)
        # An implementation may omit the requirement's effects.
        without = [r"$^", r" async\b", r" throws(\(.*?\))?", r" async throws(\(.*?\))?"]
        head, parameters, tail = wanted.split()
        forms = [(head, parameters, re.sub(effect, "", tail, count=1)) for effect in without]
        return any(
            (new.kind, "static" in new.modifiers) == (wanted.kind, "static" in wanted.modifiers)
            and not new.is_requirement
            and ("settable" in new.modifiers or "settable" not in wanted.modifiers)
            and without_defaults(self.normalized(new, protocol)).split() in forms
            for type_ in [protocol, *self.supertypes(protocol)]
            for _, new in self.named[type_, requirement.name]
        )


def without_defaults(declaration: Declaration) -> Declaration:
    return replace(declaration, signature=declaration.signature.replace(DEFAULT, ""))


def labels(declaration: Declaration) -> list[str] | None:
    """Returns the parameters without their types."""
    parameters = declaration.split()[1]
    if parameters is None:
        return None
    return [(m[0] if (m := re.match(r"\w+(?=:)", p)) else "_") + DEFAULT * p.endswith(DEFAULT) for p in parameters]


def accepts(new: list[str] | None, old: list[str] | None) -> bool:
    """Whether each call with the old parameters is valid for the new ones: added parameters have defaults, and no default is lost."""
    if new is None or old is None:
        return new == old
    if not new:
        return not old
    if old and new[0] in (old[0], old[0] + DEFAULT) and accepts(new[1:], old[1:]):
        return True
    return new[0].endswith(DEFAULT) and accepts(new[1:], old)


@dataclass
class Comparison:
    """The result of comparing the current declarations with the released ones."""

    breaks: list[str] = field(default_factory=list)
    # The declarations that no release has had, as `MODULE LINE`.
    additions: list[str] = field(default_factory=list)


def compare(released: Modules, surface: Surface, gone: list[str]) -> Comparison:
    """Checks each released declaration. `gone` has the lines of gone.txt, which only apply to names without types."""
    result = Comparison()
    unchanged: set[Located] = set()
    unused = set(gone)
    for module, declarations in sorted(released.items()):
        for old in sorted(declarations, key=str):
            if old.kind == "import":
                if not is_reexported(old.path, module, released, surface):
                    result.breaks.append(f"{module}: no longer re-exports {old.path}")
                unchanged.add((module, old))
            elif matches := surface.find(module, old):
                unchanged.update((home, new) for home, new in matches if is_same(new, old, surface))
            elif reasons := [line for line in gone if excuses(line, module, old, surface)]:
                unused.difference_update(reasons)
            else:
                now = "".join(f"\n    now: {new}" for _, new in surface.lookup(module, old) if new.kind != "conforms")
                result.breaks.append(f"{module}: {'changed' if now else 'removed'}: {old}{now}")
    result.breaks += [f"gone.txt: obsolete line: {line}" for line in sorted(unused)]
    result.breaks += sorted(new_obligations(released, surface))
    current = {(module, new) for module, declarations in surface.modules.items() for new in declarations}
    result.additions = sorted(f"{module} {new}" for module, new in current - unchanged)
    return result


def is_same(new: Declaration, old: Declaration, surface: Surface) -> bool:
    """Whether `new`, which serves `old`, offers nothing more."""
    if old.kind in TYPES and new.kind == "typealias":
        return True
    new, old = surface.normalized(new, old.owner), surface.normalized(old, old.owner)
    return (new.kind, new.modifiers, new.signature) == (old.kind, old.modifiers, old.signature)


def is_reexported(path: str, module: str, released: Modules, surface: Surface) -> bool:
    """Whether importing `module` still provides everything that its re-export of `path` provided."""
    if path in surface.reach(module):
        return True
    home, _, name = path.partition(".")
    provided = [old for old in released.get(home, ()) if old.kind and name in ("", old.path.partition(".")[0])]
    return bool(provided) and all(
        is_reexported(old.path, module, released, surface) if old.kind == "import" else surface.find(module, old) for old in provided
    )


def excuses(line: str, module: str, old: Declaration, surface: Surface) -> bool:
    """Whether a line of gone.txt, `MODULE NAME [in MODULE]`, accounts for a missing name."""
    listed_module, name, *home = line.split()
    if old.kind or listed_module != module or not (str(old) == name or str(old).startswith(name + ".")):
        return False
    return not home or bool(surface.find(home[1], old))


def new_obligations(released: Modules, surface: Surface) -> Iterator[str]:
    """Yields the additions that break programs: enum cases break a `switch`, and protocol requirements break a conformance."""
    members: dict[str, list[Declaration]] = defaultdict(list)
    for declarations in released.values():
        for old in declarations:
            if old.kind in ("case", "conforms") or old.is_requirement:
                members[old.owner].append(old)
    for module, type_ in [(m, old) for m, found in released.items() for old in found if old.kind in ("enum", "protocol")]:
        path = surface.expand(type_.path)
        if type_.kind == "enum":
            cases = {old.name for old in members[type_.path] if old.kind == "case"}
            homes = {home for home, _ in surface.lookup(module, type_)}
            for home, new in surface.members[path]:
                # An enum without cases is a namespace. Another module may have an unrelated enum with the same name.
                if cases and new.kind == "case" and new.name not in cases and (home in homes or path != type_.path):
                    yield f"{module}: new case in a released enum: {new}"
            continue
        inherited = [old.signature for old in members[type_.path] if old.kind == "conforms"]
        known = [old for owner in [type_.path, *inherited] for old in members[owner] if old.is_requirement]
        for protocol in [path, *surface.supertypes(path)]:
            name = Declaration(protocol)
            if protocol not in (path, *map(surface.expand, inherited)) and not surface.named[name.owner, name.name]:
                yield f"{module}: new requirement without a default: {type_.path} conforms {protocol}"
            for _, new in surface.members[protocol]:
                is_new = new.is_requirement and not any(old.name == new.name and surface.serves(new, old) for old in known)
                if is_new and not surface.has_default(new, path):
                    yield f"{module}: new requirement without a default: {new}"
