"""Rules that ban an API, or restrict it to certain modules."""

import re
from collections.abc import Iterator

from project import Finding, Project, Rule
from source import SourceFile

COMMAND_MODULES = {"Commands", "CommandSupport", "NodeCommands", "LabCommands", "ToolCommands"}

# Modules that may use sockets, clocks, threads and files. All others are sans-IO.
DRIVERS = {
    "Files", "Archives", "Genesis", "EthRuntime", "RocksStore", "Models", "Simulator", "Scenarios", "Fuzzer",
    "Recording", "NodeRPC", "Cluster", *COMMAND_MODULES, "Main", "Services", "P2PService", "Runtime",
    "P2P", "Plugins", "HTTP", "JSONRPC", "EthRPC", "TraceRPC",
    "EngineAPI", "DevChain", "Monitoring", "QUIC", "BrowserPeers",
    "BitTorrent", "History", "LibC",
}
# Directories of those modules that are sans-IO.
SANS_IO_DIRECTORIES = ("Sources/Extensions/BitTorrent/Content/", "Sources/Extensions/Archives/Snapshots/")
IMPURE_APIS = [
    "import Foundation", "import Dispatch", "import NIO", "import Logging", "import Glibc", "import Darwin", "import StarlingLibC",
    "ContinuousClock", "SuspendingClock", "Date()", "SystemRandomNumberGenerator", ".shuffled()", ".randomElement()",
    "Task {", "Task.detached", "actor ", "AsyncStream", "DispatchQueue", "NSLock", "print(",
]
RAW_OUTPUT_APIS = [
    "Swift.print(", "fputs(", "FileHandle.standardOutput", "FileHandle.standardError", "standardError.write(",
]
OUTPUT_FILES = {"Output.swift", "ProgressLine.swift", "Console.swift"}
# Modules that implement or forward the simulator's plaintext mode.
PLAINTEXT_MODULES = {"RLPx", "DevP2P", "Discovery", "NodeCore", "Simulator"}


def ban(files: list[SourceFile], tokens: list[str], explanation: str) -> Iterator[Finding]:
    """Reports each line of code with a token, unless the token ends a longer word, like "actor" in "factor"."""
    for token in tokens:
        pattern = re.compile((r"(?<![^\W\d_])" if token[0].isalpha() else "") + re.escape(token))
        for file in files:
            for line in file.code_with(token):
                if pattern.search(line.text):
                    yield Finding(file.path, line.number, f"'{token.strip()}' {explanation}")


def sans_io(project: Project) -> Iterator[Finding]:
    """Protocol code uses no I/O, clocks, concurrency or system randomness."""
    files = [file for file in project.sources if file.module not in DRIVERS or file.path.startswith(SANS_IO_DIRECTORIES)]
    yield from ban(files, IMPURE_APIS, "is banned in sans-IO modules; take inputs as arguments and return effects")
    for file in files:
        for line in file.code_with(".random(in"):
            if "using:" not in line.text:
                yield Finding(file.path, line.number, "nondeterministic randomness; pass a generator with 'using:'")


def banned_constructs(project: Project) -> Iterator[Finding]:
    """Production code has no explicit traps, unfinished work, unsafe flags or lexical path resolution."""
    yield from ban(project.sources, ["try!", "as!", "fatalError("], "can crash the node; handle or throw the error")
    yield from ban(project.sources, ["TODO", "FIXME"], "marks unfinished work; finish it or file an issue")
    yield from ban(project.sources, ["unsafeFlags"], "prevents use as a package dependency; remove it")
    lexical = [".standardized", ".standardizingPath", ".expandingTildeInPath"]
    yield from ban(project.sources, lexical, "may name another file than the user meant; use UserPath")


def no_deprecations(project: Project) -> Iterator[Finding]:
    """No declaration is deprecated: a replaced one is deleted."""
    message = "deprecated declaration; delete it, and add an upgrade step to CHANGELOG.md if the last release's manual shows it"
    for file in project.sources + project.examples:
        for line in file.code_with("deprecated"):
            # The formatter can move the arguments of a long attribute to their own lines.
            if re.search(r"(?:@available\([\w*:., ]*|^(?:[\w*]+, )?)\bdeprecated\s*(?:[,:)]|$)", line.text):
                yield Finding(file.path, line.number, message)


def sanitized_output(project: Project) -> Iterator[Finding]:
    """Output can contain untrusted text, so it goes through the functions that escape it."""
    explanation = "bypasses output sanitization; use CommandSupport/Terminal/Output.swift or OutputDescriptor.writeLine"
    files = [file for file in project.sources if file.name not in OUTPUT_FILES]
    yield from ban(files, RAW_OUTPUT_APIS, explanation)
    for file in files:
        for line in file.code_with("print("):
            # CommandSupport shadows `print` with a sanitizing version, in the files that import it.
            if "CommandSupport" not in (file.module, *file.imports) and re.search(r"(?<![\w.])print\(", line.text):
                yield Finding(file.path, line.number, f"'print(' {explanation}")


def tcp_options(project: Project) -> Iterator[Finding]:
    """TCP options use the TCP level. At SOL_SOCKET, TCP_NODELAY means SO_DEBUG, which only root may set."""
    yield from ban(project.sources, ["socketOption(.tcp_"], "sets the option at the wrong level; use tcpOption")


def terminal_detection(project: Project) -> Iterator[Finding]:
    """Only OutputDescriptor detects terminals."""
    files = [file for file in project.sources if file.path != "Sources/Core/Files/OutputDescriptor.swift"]
    yield from ban(files, ["isatty("], "ignores TERM=dumb; use OutputDescriptor.isScreen")


def eth_versions(project: Project) -> Iterator[Finding]:
    """Only EthWire names versions of the eth protocol, so a new version changes one module."""
    message = "eth version named outside EthWire; test for a feature, such as EthVersion.hasBlockRange"
    for file in project.sources_outside("EthWire"):
        for line in file.code_with(".eth"):
            if re.search(r"\.eth\d\d\b", line.text):
                yield Finding(file.path, line.number, message)


def plaintext_transports(project: Project) -> Iterator[Finding]:
    """Only the simulator uses unencrypted sessions and unsigned packets."""
    for file in project.sources_outside("Simulator"):
        for line in file.code_with(": PacketSealV4 {"):
            if "struct SignatureSealV4" not in line.text:
                yield Finding(file.path, line.number, "custom packet seal outside Simulator; use SignatureSealV4")
    files = project.sources_outside(*PLAINTEXT_MODULES)
    yield from ban(files, ["plainWith:", "SealV4"], "can disable cryptography; move this code to Simulator")


def mock_signatures(project: Project) -> Iterator[Finding]:
    """Only Fuzzer replaces the signature scheme."""
    files = project.sources_outside("Fuzzer")
    yield from ban(files, ["standIn.withValue"], "accepts forged signatures; move this code to Fuzzer")


def shared_results(project: Project) -> Iterator[Finding]:
    """Only simulated nodes share computed results."""
    files = project.sources_outside("Simulator")
    yield from ban(files, ["SharedResults.current.withValue"], "is for simulations; move this code to Simulator")


RULES: list[Rule] = [
    no_deprecations,
    sans_io, banned_constructs, sanitized_output, tcp_options, terminal_detection, eth_versions, plaintext_transports,
    mock_signatures, shared_results,
]
