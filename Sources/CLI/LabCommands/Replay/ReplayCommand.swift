import ArgumentParser
import StarlingBlocks
import StarlingCommandSupport
import StarlingDevP2P
import StarlingEthCrypto
import StarlingFiles
import StarlingGenesis
import StarlingNodeCommands
import StarlingNodeCore
import StarlingPrimitives
import StarlingRecording

package struct ReplayCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replay",
        abstract: "Replay a node's recording, and check that the node behaves identically.",
        discussion: """
            The recording is the file written by 'node --record'. A replay opens no socket or database, and crashes \
            at the step where the node crashed.

            Exit codes: 0 if all steps match; 1 at the first difference or failed check; 2 if all steps match, but \
            recording stopped before the node did.
            """)

    @Argument(help: "The recording, optionally compressed.", completion: .file())
    var file: String

    @Option(
        help: ArgumentHelp(
            "File with the node's private key. Default: the key in the recording, or nodekey next to it.",
            valueName: "file"
        ), completion: .file())
    var nodekey: String?

    @Option(
        name: .customLong("miner.key"),
        help: ArgumentHelp(
            "File with the validator's private key. Default: the key in the recording, or signerkey next to it.",
            valueName: "file"), completion: .file())
    var signerKey: String?

    @OptionGroup(section: nil) var password: PasswordOption

    @Flag(help: "Print each step with its effects.")
    var trace = false

    @Option(help: ArgumentHelp("Stop at the first step that fails this check. Can be repeated.", valueName: "name"))
    var check: [ReplayCheck] = []

    @Option(help: ArgumentHelp("Stop after this step.", valueName: "step"))
    var until: Int?

    @Option(name: .customLong("break"), help: ArgumentHelp("In a debugger, halt before this step.", valueName: "step"))
    var breakStep: Int?

    @OptionGroup var log: LogOptions

    func validate() throws {
        guard until ?? 1 > 0, breakStep ?? 1 > 0 else {
            throw ValidationError("--until and --break must be at least 1")
        }
    }

    func run() throws {
        do {
            var run = ReplayRun(try open(), self)
            try run.run()
        } catch let status as ExitCode {
            throw status
        } catch {
            throw CleanExit.failure("starling: \("\(error)".visible)")
        }
    }

    private func open() throws -> NodeReplay {
        let steps = try StepReader(path: file)
        let header = steps.header
        let node = try key(of: header.node, given: nodekey, by: "--nodekey", beside: "nodekey", among: header.keys)
        let known = header.keys + [node, DevAccounts.signerKey(0)]
        let signer = try header.signer.map {
            try key(of: $0, given: signerKey, by: "--miner.key", beside: "signerkey", among: known)
        }
        let choice = try header.genesis.map {
            try ConsensusChoice(NetworkDefinition(name: file, genesis: $0), key: signer)
        }
        return try NodeReplay(
            steps, key: node, consensus: choice?.consensus, own: Program.capabilities.map { Self.host($0) })
    }

    private static func host(_ capability: some Capability) -> any HostConfiguration {
        CapabilityConfiguration(capability)
    }

    /// Finds the private key for a recorded public key: at `path`, among `known`, or in a file next to the recording.
    /// Recordings contain no paths, so that an untrusted one can't choose which files are read.
    private func key(
        of wanted: PublicKey, given path: String?, by option: String, beside name: String, among known: [PrivateKey]
    ) throws -> PrivateKey {
        let whose = "the key of \(wanted.address.checksummed) (public key \(wanted.hex.prefix(16))…)"
        if let path {
            let key = try KeyFile.read(path, password: password.read())
            guard key.publicKey == wanted else {
                throw SetupError("\(option) \(path) doesn't match the recorded key; pass \(whose)")
            }
            return key
        }
        let neighbour = UserPath(file).directory + "/" + name
        guard let key = known.first(where: { $0.publicKey == wanted }) ?? (try? KeyFile.read(neighbour)),
            key.publicKey == wanted
        else {
            throw SetupError("the recording has no private keys; pass \(whose) with \(option) FILE")
        }
        return key
    }
}
