package import ArgumentParser
import Logging
import StarlingCommandSupport
import StarlingFiles
import StarlingRecording

/// The options of `starling node` for recording its inputs (docs/guides/replay.md).
package struct RecordingOptions: ParsableArguments {
    @Option(
        "record", value: "file",
        help: "Record all of the node's inputs for 'replay'. A relative path is in --datadir. Earlier recordings "
            + "are renamed to FILE.1, FILE.2 and so on.", completion: .file())
    package var file: String?

    @Option("record-limit", value: "size", help: "Size in MiB at which recording stops. The node keeps running.")
    var limit = 1024

    @Flag(
        "record-keys",
        help:
            "Include the node key and the validator key in the recording, so that anyone can replay it. For test networks only."
    )
    var includesKeys = false

    private static let limits = 1...1 << 20

    /// The name and version of this binary, as a recording stores them.
    package static var program: String { "\(Program.name) \(Version.full)" }

    package init() {}

    /// Validates the options, and refuses external plugins whose responses a recording can't capture.
    func validate(_ node: NodeCommand) throws {
        guard Self.limits.contains(limit) else {
            throw ValidationError("--record-limit must be 1 to \(Self.limits.upperBound) (MiB)")
        }
        guard let file else {
            if includesKeys { throw ValidationError("--record-keys needs --record FILE") }
            return
        }
        guard !["", "-"].contains(file) else { throw ValidationError("--record needs the name of a file") }
        for (option, path) in [("--executor", node.programs.executorPath), ("--blob-verifier", node.pool.blobVerifier)]
        where path != nil {
            throw ValidationError(
                "--record can't capture the responses of the \(option) plugin; remove one of the two options")
        }
    }

    /// Nil without `--record`. The file is created when the node opens.
    func recorder(for setup: NodeSetup, logger: Logger) -> Recorder? {
        guard let file else { return nil }
        let name = UserPath.expandingTilde(file)
        let path = name.hasPrefix("/") ? name : "\(setup.folder)/\(name)"
        var options = Recorder.Options(path: path, maxBytes: limit << 20, program: Self.program)
        (options.signer, options.includesKeys) = (setup.signer, includesKeys)
        logger.info("recording to \(path), up to \(limit) MiB, \(includesKeys ? "with" : "without") private keys")
        return Recorder(options) {
            logger.warning("recording has stopped: \($0); the node keeps running, and a restart begins a new recording")
        }
    }
}
