"""Size limits for files, functions and types."""

from collections.abc import Iterator
from dataclasses import dataclass

from project import Finding, Project, Rule, stale_exception
from source import SourceFile

MAX_FILE_LINES = 599
MAX_FUNCTION_LINES = 60
MAX_TYPE_LINES = 400
MAX_TYPE_FUNCTIONS = 40

LONG_FUNCTION_FILES = {
    # One switch over all opcodes. Splitting it would spill the loop's variables from registers.
    "Sources/Chain/EVM/Machine/Interpreter+Loop.swift",
}

# Types with a higher line limit and no function limit.
LARGE_TYPES = {
    "BlockDownloader": 850,  # Scheduling, validation and import all depend on the requests in flight.
    "BlockGossip": 600,  # The stages of propagation: header, IDs, missing transactions and import.
    "ChainStore": 900,  # A reader and a writer per table.
    "DiscoveryV5": 450,  # A handler per message.
    "EthNode": 900,  # Routes events between components, which are separate types.
    "GenesisFile": 650,  # A parser per field.
    "Interpreter": 1000,  # Every opcode operates on the current call frame.
    "MerkleTrie": 850,  # Lookup, update and hashing of one data structure.
    "NodeCore": 1075,  # The kernel handles every input and every host's effects.
    "NodeDiscovery": 575,  # One entry point for discv4, discv5, DNS and local discovery.
    "NodeService": 450,  # A method per command or query.
    "PeerBook": 1130,  # Owns all peer decisions. Tables, scores and rotation are separate types.
    "PeerConnection": 450,  # The phases of one connection.
    "QBFT": 600,  # A handler per message, plus round transitions.
    "RPCMethod": 1600,  # Every JSON-RPC method, with its reference documentation.
    "RocksStore": 650,  # Implements the store's requirements over a C API.
    "ScenarioRun": 1050,  # Runs a scenario and checks each invariant.
    "Simulation": 650,  # The entire state of a simulated network.
    "TopicMesh": 850,  # A handler per message, plus the heartbeat.
    "TransactionGossip": 525,  # Announcements, requests and responses for one pool.
    "TransactionPool": 625,  # All admission and eviction rules share the same indices.
    "UInt256": 550,  # The arithmetic operations of one integer type.
}


@dataclass
class TypeSize:
    """The size of a type within one module, including extensions and excluding nested types."""

    name: str
    path: str
    first: int
    lines: int = 0
    functions: int = 0


def measure_types(files: list[SourceFile]) -> list[TypeSize]:
    sizes: dict[tuple[str, str], TypeSize] = {}
    for file in files:
        for declaration in file.declarations:
            owner = sizes[file.module, declaration.owner.qualified_name] if declaration.owner else None
            if declaration.is_type:
                name = declaration.qualified_name
                size = sizes.setdefault((file.module, name), TypeSize(name, file.path, declaration.first))
                size.lines += declaration.line_count
                if owner:
                    owner.lines -= declaration.line_count
            elif declaration.is_function and owner:
                owner.functions += 1
    return list(sizes.values())


def file_length(project: Project) -> Iterator[Finding]:
    """Source files, tests and examples stay within the line limit."""
    for file in project.sources + project.tests + project.examples:
        if len(file.lines) > MAX_FILE_LINES:
            yield Finding(file.path, 1, f"file has {len(file.lines)} lines (limit {MAX_FILE_LINES}); split it")


def function_length(project: Project) -> Iterator[Finding]:
    """Functions and initializers stay within the line limit."""
    for file in project.sources:
        if file.path in LONG_FUNCTION_FILES:
            continue
        for function in file.declarations:
            if function.is_function and function.line_count > MAX_FUNCTION_LINES:
                message = f"{function.name} has {function.line_count} lines (limit {MAX_FUNCTION_LINES}); split it"
                yield Finding(file.path, function.first, message)


def type_size(project: Project) -> Iterator[Finding]:
    """Types, including their extensions, stay within the line and function limits."""
    sizes = measure_types(project.sources)
    large = [size for size in sizes if size.lines > MAX_TYPE_LINES or size.functions > MAX_TYPE_FUNCTIONS]
    for size in large:
        limit = LARGE_TYPES.get(size.name, MAX_TYPE_LINES)
        if size.lines > limit:
            excess = f"{size.lines} lines (limit {limit})"
        elif size.name not in LARGE_TYPES:
            excess = f"{size.functions} functions (limit {MAX_TYPE_FUNCTIONS})"
        else:
            continue
        yield Finding(size.path, size.first, f"{size.name} and its extensions have {excess}; extract a type")
    for name in sorted(LARGE_TYPES.keys() - {size.name for size in large}):
        yield stale_exception(__file__, name)


RULES: list[Rule] = [file_length, function_length, type_size]
