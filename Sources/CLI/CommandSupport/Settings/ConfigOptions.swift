package import ArgumentParser

/// The `--config` option of `node`, `cluster` and `dev`. `Settings` reads the files before ArgumentParser runs.
package struct ConfigOptions: ParsableArguments {
    /// The name of the option.
    package static let name = "config"

    @Option(
        name, value: "file",
        help: "TOML config file, with keys such as port = 30303. Environment variables such as STARLING_PORT "
            + "override it, and command-line flags override both. Can be repeated; later files override earlier "
            + "ones.", completion: .file())
    package var files: [String] = []

    package init() {}
}
