"""Rules for the version numbers of Starling and of its toolchain."""

import re
from collections.abc import Iterator

from project import MANIFEST, Finding, Project, Rule, line_of, require_count

RELEASES: str = "Tools/releases"
VERSION: str = "Sources/CLI/CommandSupport/Version.swift"
FORMATS: str = "Tests/Support/Formats/README.md"
SWIFT_CLAIMS: list[str] = ["README.md", "docs/reference/platforms.md", "Dockerfile", ".github/workflows/ci.yml"]


def numbers(version: str) -> list[int]:
    return [int(number) for number in version.split(".")]


def releases(project: Project) -> Iterator[Finding]:
    """The version is higher than that of every release, and each release has a tested data directory."""
    listed = list(re.finditer(r"(?m)^([0-9a-f]{8}) ([\d.]+)$", project.text(RELEASES)))
    versions = list(re.finditer(r'let text\b.* = "([\d.]+)"', project.text(VERSION)))
    yield from require_count(RELEASES, "releases", len(listed), 1)
    yield from require_count(VERSION, "version numbers", len(versions), 1)
    for release in listed:
        for version in versions:
            if numbers(version[1]) <= numbers(release[2]):
                yield Finding(VERSION, line_of(version), f"release {release[1]} has version {release[2]}; use a higher one")
        if f"| {release[1][:7]}" not in project.text(FORMATS):
            yield Finding(RELEASES, line_of(release), f"{FORMATS} lists no data directory of {release[1]}; add one")


def swift_version(project: Project) -> Iterator[Finding]:
    """The documentation, the image and CI name the Swift version that the manifest requires."""
    required = project.manifest.partition("\n")[0].rpartition(" ")[2]
    for path in SWIFT_CLAIMS:
        claims = list(re.finditer(r"(?:Swift (?=[\d.]+ or newer)|swift:)([\d.]+)", project.text(path)))
        yield from require_count(path, "Swift versions", len(claims), 1)
        for claim in claims:
            if claim[1] != required:
                yield Finding(path, line_of(claim), f"{MANIFEST} requires Swift {required}; use the same version")


RULES: list[Rule] = [releases, swift_version]
