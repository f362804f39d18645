package import ArgumentParser

/// The `--json` and `--json-file` options of `simulate` and `compare`.
package struct ReportOptions: ParsableArguments {
    @Flag(help: "Print the report as JSON.")
    package var json: Bool = false

    @Option(help: ArgumentHelp("Write the report to this file as JSON.", valueName: "file"), completion: .file())
    package var jsonFile: String?

    /// The name of the option that requests JSON, if one does.
    package var givenName: String? { json ? "json" : jsonFile.map { _ in "json-file" } }

    package init() {}
}
