#!/usr/bin/env python3
"""Checks the project's conventions without building it. Tools/lint runs this script."""

import argparse
import sys
from pathlib import Path

import code_rules
import declaration_rules
import doc_rules
import example_rules
import layering_rules
import release_rules
import size_rules
import statement_rules
from project import Project, Rule

RULES: dict[str, Rule] = {
    rule.__name__: rule
    for group in (code_rules, statement_rules, size_rules, declaration_rules, layering_rules, example_rules, doc_rules, release_rules)
    for rule in group.RULES
}


def main(project: Project, arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="rules:\n" + "\n".join(f"  {name:22}{rule.__doc__}" for name, rule in RULES.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("rules", nargs="*", metavar="RULE", help="the rules to check (default: all)")
    names = parser.parse_args(arguments).rules or list(RULES)
    for name in names:
        if name not in RULES:
            parser.error(f"unknown rule '{name}' (see --help)")
    findings = [finding for name in names for finding in RULES[name](project)]
    for finding in findings:
        print(finding)
    return 1 if any(finding.severity == "error" for finding in findings) else 0


if __name__ == "__main__":
    sys.exit(main(Project(Path(__file__).resolve().parents[2]), sys.argv[1:]))
