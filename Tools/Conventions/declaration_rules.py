"""Rules for declarations: public ones are documented and outside the internal modules, and all others are used."""

from collections import Counter, defaultdict
from collections.abc import Iterator

from declarations import Declaration
from project import MANIFEST, Finding, Project, Rule, stale_exception
from source import IDENTIFIER, SourceFile, count_identifiers

# Modules without API for library users.
INTERNAL_MODULES: set[str] = {
    "Archives", "Assets", "Cluster", "Curves", "DevChain", "EVM", "EngineAPI", "Files", "History", "Lab", "LabCommands", "LibC",
    "Main", "Models", "Monitoring", "NodeCommands", "Recording", "Scenarios", "ToolCommands", "TraceRPC",
}

# Requirements of standard protocols, which inherit their documentation.
STANDARD_WITNESSES = {
    "allCases", "customMirror", "debugDescription", "description", "endIndex", "errorDescription", "hash",
    "makeIterator", "rawValue", "startIndex", "wrappedValue",
}

# Declarations that only tests use, with the reason. Don't add entries.
TEST_ONLY = {
    "PeerBook.pendingSessionCount": "operators see only established peers",
}

# Names that SwiftNIO, the standard library or the compiler uses.
IMPLICITLY_USED = {
    "CodingKeys", "InboundIn", "InboundOut", "OutboundIn", "OutboundOut", "channelActive", "channelInactive",
    "channelRead", "channelReadComplete", "channelWritabilityChanged", "errorCaught", "handleScheduledCallback",
    "handlerAdded", "handlerRemoved", "userInboundEventTriggered", "flush", "write", "close", "callAsFunction",
    "allKeys", "codingPath", "decodeIfPresent", "encodeIfPresent", "nestedContainer", "nestedUnkeyedContainer",
    "singleValueContainer", "userInfo", "_channelCore", "write0", "flush0", "read0", "localAddress0",
    "remoteAddress0", "register0", "bind0", "connect0", "triggerUserOutboundEvent0", "channelRead0", "errorCaught0",
    "encodeNil", "initiateAQuery", "initiateAAAAQuery", "cancelQueries",
}


class Conformances:
    """Approximates conformances: a type conforms to each protocol named in its header or an extension's header."""

    def __init__(self, files: list[SourceFile]) -> None:
        self.requirements: dict[str, set[str]] = {}
        self.header_words: dict[str, set[str]] = defaultdict(set)
        for file in files:
            for declaration in file.declarations:
                if declaration.kind == "protocol":
                    self.requirements.setdefault(declaration.qualified_name, set())
                if declaration.owner and declaration.owner.kind == "protocol":
                    self.requirements[declaration.owner.qualified_name].add(declaration.name)
                if declaration.is_type:
                    self.header_words[declaration.qualified_name].update(IDENTIFIER.findall(header(file, declaration)))

    def is_witness(self, member: Declaration) -> bool:
        """Returns whether the member implements a protocol requirement."""
        if member.owner is None or member.owner.kind == "protocol":
            return False
        pending = {member.owner.qualified_name}
        visited = set()
        while pending:
            name = pending.pop()
            if member.name in self.requirements.get(name, ()):
                return True
            visited.add(name)
            pending |= (self.header_words[name] & self.requirements.keys()) - visited
        return member.name in STANDARD_WITNESSES


def header(file: SourceFile, declaration: Declaration) -> str:
    """Returns a type's declaration up to its opening brace."""
    lines = file.lines[declaration.first - 1 : declaration.last]
    end = next((index for index, line in enumerate(lines) if line.endswith(("{", "}"))), 0)
    return " ".join(lines[: end + 1])


def has_doc_comment(file: SourceFile, declaration: Declaration) -> bool:
    preceding = reversed(file.lines[: declaration.first - 1])
    return next((line for line in preceding if not line.startswith("@")), "").startswith("///")


def doc_comments(project: Project) -> Iterator[Finding]:
    """Public declarations have doc comments, except initializers, operators, enum cases and protocol witnesses."""
    conformances = Conformances(project.sources)
    for file in project.sources:
        for declaration in file.declarations:
            if (
                declaration.is_public
                and declaration.kind not in ("extension", "init", "case")
                and IDENTIFIER.match(declaration.name)
                and not has_doc_comment(file, declaration)
                and not conformances.is_witness(declaration)
            ):
                message = f"{declaration.qualified_name} is public but undocumented; add a /// comment"
                yield Finding(file.path, declaration.first, message)


def internal_modules(project: Project) -> Iterator[Finding]:
    """Internal modules have no public declarations."""
    for name in sorted(INTERNAL_MODULES - project.modules.keys()):
        yield Finding(MANIFEST, 1, f"{name} isn't a module; update INTERNAL_MODULES in Tools/Conventions/declaration_rules.py")
    for file in project.sources_in(*INTERNAL_MODULES):
        for declaration in file.declarations:
            if declaration.is_public and not (declaration.owner and declaration.owner.is_public):
                message = f"{declaration.qualified_name} is public in the internal module {file.module}; make it package"
                yield Finding(file.path, declaration.first, message)


def unused_declarations(project: Project) -> Iterator[Finding]:
    """Non-public declarations are used outside tests. Any use of the same identifier counts."""
    occurrences = count_identifiers(project.sources + project.examples + project.swift_files("Tools"))
    declared = [
        (file, declaration, name)
        for file in project.sources
        for declaration in file.declarations
        if declaration.kind not in ("extension", "init", "subscript")
        for name in declaration.names
    ]
    definitions = Counter(name for _, _, name in declared)
    unused = set()
    for file, declaration, name in declared:
        if declaration.is_public or occurrences[name] > definitions[name]:
            continue
        # Single-letter properties are elements of fixed-size storage that is read as a whole.
        if len(name.encode()) == 1 or not IDENTIFIER.match(name) or name in IMPLICITLY_USED:
            continue
        qualified = declaration.qualify(name)
        unused.add(qualified)
        if qualified not in TEST_ONLY:
            message = f"{qualified} is unused outside tests; delete it or move it to a test module"
            yield Finding(file.path, declaration.first, message)
    for name in sorted(TEST_ONLY.keys() - unused):
        yield stale_exception(__file__, name)


RULES: list[Rule] = [doc_comments, internal_modules, unused_declarations]
