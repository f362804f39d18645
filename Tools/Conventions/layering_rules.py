"""Rules for the dependency graph: Package.swift, the directories, the imports and ARCHITECTURE.md must agree."""

import re
from collections.abc import Iterator
from itertools import groupby, zip_longest

from project import MANIFEST, Finding, Project, Rule, line_of, require_count

# The package template imports PackageDescription.
TOOLCHAIN_MODULES = {
    "Darwin", "Dispatch", "Foundation", "FoundationNetworking", "Glibc", "Musl", "PackageDescription",
    "Synchronization",
}
# Everything that `import StarlingP2P` builds. Each addition slows the first build of every application.
P2P_MODULES = {
    "CCurl", "CKeccak", "CLibCrypto", "CResolver", "CRouters", "CSecp256k1", "CSnappy", "CSpawn", "CText", "DequeModule",
    "DevP2P", "Discovery", "EthCrypto", "Faults", "Files", "HeapModule", "KeyValue", "Logging", "NIOCore", "NIOPosix",
    "NodeCore", "NodeLists", "NodeRecord", "PeerBook", "Primitives", "RLP", "RLPx", "NAT", "SansIO", "CapabilityPlugins",
    "Admission", "LibC", "Messaging", "P2P", "Runtime", "Topics",
}
KERNEL_MODULES = {"DevP2P", "Discovery", "PeerBook", "Topics", "NodeCore"}
CHAIN_MODULES = {"Blocks", "Trie", "EthWire", "Storage", "Execution", "Engines", "Gossip", "Sync", "EthNode"}
# A node consists of these layers and modules, and of their dependencies.
NODE_LAYERS = {"Core", "P2P", "Chain", "Consensus", "Client", "RPC", "Extensions"}
NODE_MODULES = {"CommandSupport", "NodeCommands"}


def modules_found(project: Project) -> Iterator[Finding]:
    """The other rules have modules and source files to check."""
    yield from require_count(MANIFEST, "modules", len(project.modules), 40)
    yield from require_count("Sources", "Swift files", len(project.sources), 101)


def module_directories(project: Project) -> Iterator[Finding]:
    """Sources contains exactly the declared layers and modules."""
    declared = {f"Sources/{layer}": 1 for layer in project.layers}
    declared |= {module.directory: module.line for module in project.modules.values()}
    entries = [*project.root.glob("Sources/[!.]*"), *project.root.glob("Sources/[!.]*/[!.]*")]
    actual = {str(entry.relative_to(project.root)) for entry in entries}
    for path in sorted(actual - declared.keys()):
        yield Finding(path, 1, "not a layer or module in Package.swift; declare it or remove it")
    for path in sorted(declared.keys() - actual):
        yield Finding(MANIFEST, declared[path], f"{path} doesn't exist; create it or remove its declaration")


def architecture_table(project: Project) -> Iterator[Finding]:
    """ARCHITECTURE.md lists the layers in the order of Package.swift, each with exactly its modules."""
    rows = re.finditer(r"(?m)^\| (\w+) \| (`[^|]*`) \| .+ \|$", project.text("ARCHITECTURE.md").partition("## Modules")[2])
    offset = project.text("ARCHITECTURE.md").partition("## Modules")[0].count("\n")
    line = 1
    for group, layer in zip_longest([list(group) for _, group in groupby(rows, lambda row: row[1])], project.layers):
        line = offset + line_of(group[0]) if group else line
        if not group or group[0][1] != layer:
            yield Finding("ARCHITECTURE.md", line, f"expected {layer or 'the end of the table'}; list the layers of Package.swift")
            return
        declared = {module.name for module in project.modules.values() if module.layer == layer}
        if different := declared ^ {name for row in group for name in re.findall(r"`(\w+)`", row[2])}:
            yield Finding("ARCHITECTURE.md", line, f"these rows and Package.swift disagree about {', '.join(sorted(different))}")


def declared_imports(project: Project) -> Iterator[Finding]:
    """Package.swift lists exactly the modules that each module imports."""
    for module in project.modules.values():
        used = set()
        for file in project.sources_in(module.name):
            imports = file.imports.keys() - TOOLCHAIN_MODULES - {module.name}
            used |= imports
            for name in sorted(imports - module.imports):
                message = f"{name} isn't a declared dependency of {module.name}; add it in Package.swift"
                yield Finding(file.path, file.imports[name], message)
        for name in sorted(module.imports - used):
            yield Finding(MANIFEST, module.line, f"{module.name} never imports {name}; remove the dependency")


def layer_order(project: Project) -> Iterator[Finding]:
    """No module depends on a higher layer."""
    for module in project.modules.values():
        for name in sorted(module.imports & project.modules.keys()):
            layer = project.modules[name].layer
            if project.layers.index(layer) > project.layers.index(module.layer):
                message = f"{module.name} imports {name} from the higher layer {layer}; move the shared code down"
                yield Finding(MANIFEST, module.line, message)


def p2p_dependencies(project: Project) -> Iterator[Finding]:
    """StarlingP2P has a fixed set of transitive dependencies, none of which imports Foundation."""
    closure = {"P2P"}
    pending = ["P2P"]
    while pending:
        if module := project.modules.get(pending.pop()):
            for name in sorted(module.imports - closure):
                closure.add(name)
                pending.append(name)
                if name not in P2P_MODULES:
                    message = f"{module.name} adds {name} to the build of StarlingP2P; remove the dependency"
                    yield Finding(MANIFEST, module.line, message)
    for name in sorted(P2P_MODULES - closure):
        message = f"StarlingP2P no longer needs {name}; update P2P_MODULES in Tools/Conventions/layering_rules.py"
        yield Finding(MANIFEST, 1, message)
    for file in project.sources_in(*closure):
        if line := file.imports.get("Foundation"):
            yield Finding(file.path, line, "StarlingP2P must not depend on Foundation; remove the import")


def kernel_independence(project: Project) -> Iterator[Finding]:
    """A node can run without a chain, so neither the kernel nor its tests import chain modules."""
    test_modules = {f"{name}Tests" for name in KERNEL_MODULES}
    tests = [file for file in project.tests if file.module in test_modules]
    yield from require_count("Tests", "kernel test files", len(tests), 1)
    for file in project.sources_in(*KERNEL_MODULES) + tests:
        for name in sorted(CHAIN_MODULES & file.imports.keys()):
            message = f"{file.module} must not import the chain module {name}; move this code out of the kernel"
            yield Finding(file.path, file.imports[name], message)


def lab_independence(project: Project) -> Iterator[Finding]:
    """The node and its commands don't depend on the lab, even indirectly."""
    for name in sorted(NODE_MODULES - project.modules.keys()):
        yield Finding(MANIFEST, 1, f"{name} isn't a module; update the lists in Tools/Conventions/layering_rules.py")
    yield from require_count(MANIFEST, "layers named Lab", project.layers.count("Lab"), 1)
    pending = [name for name, module in project.modules.items() if module.layer in NODE_LAYERS or name in NODE_MODULES]
    seen = set(pending)
    while pending:
        module = project.modules[pending.pop()]
        for name in sorted(module.imports & project.modules.keys()):
            if project.modules[name].layer == "Lab":
                message = f"{module.name} is part of the node, but imports the lab's {name}; move the shared code down"
                yield Finding(MANIFEST, module.line, message)
            elif name not in seen:
                seen.add(name)
                pending.append(name)


def pinned_versions(project: Project) -> Iterator[Finding]:
    """Tools/versions pins every package. Transitive dependencies are known only after SwiftPM has resolved them."""
    pinned = re.findall(r"(?m)^https://\S+/(\S+) [\d.]+$", project.text("Tools/versions").lower())
    patterns = {MANIFEST: r'\.package\(\s*url: "[^"]+/([^"/]+?)(?:\.git)?"'}
    if project.exists("Package.resolved"):
        patterns["Package.resolved"] = r'"identity" : "(.+)"'
    for path, pattern in patterns.items():
        packages = list(re.finditer(pattern, project.text(path)))
        yield from require_count(path, "package dependencies", len(packages), 1)
        for package in packages:
            if package[1].lower() not in pinned:
                message = f"{package[1]} isn't in Tools/versions; run 'swift package resolve && ./Tools/pin --save'"
                yield Finding(path, line_of(package), message)


RULES: list[Rule] = [
    modules_found, module_directories, architecture_table, declared_imports, layer_order, p2p_dependencies,
    kernel_independence, lab_independence, pinned_versions,
]
