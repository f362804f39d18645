import ArgumentParser
import Logging
package import StarlingCommandSupport
import StarlingEthNode
import StarlingEthRPC
import StarlingFiles
import StarlingHTTP
package import StarlingJSONRPC
import StarlingNodeRPC

/// The options of the Engine API, through which a consensus client drives the chain. go-ethereum's names work too.
struct EngineOptions: ParsableArguments {
    /// go-ethereum's port, which consensus clients assume.
    private static let defaultPort = 8551

    @Option(
        "engine-port", "authrpc.port", value: "port",
        help: "Engine API port. Default: \(defaultPort) on proof-of-stake networks, unless --checkpoint or "
            + "--unsafe-follow is set.")
    var port: UInt16?

    @Option("engine-addr", "authrpc.addr", value: "host", help: "Address that the Engine API listens on.")
    var address = "127.0.0.1"

    @Option(
        "jwt-secret", "authrpc.jwtsecret", value: "file",
        help: "File with the JWT secret shared with the consensus client. Default: jwtsecret in --datadir. It is "
            + "generated if it doesn't exist.", completion: .file())
    var secretFile: String?

    @Option(
        "authrpc.vhosts", value: "host,…",
        help: "Comma-separated host names to accept in the Host header of a consensus client; * for any.")
    var virtualHosts: String = "*"

    @Flag("no-engine", help: "Disable the Engine API.")
    var isDisabled = false

    func validate() throws {
        guard !isDisabled || port == nil else {
            throw ValidationError("--no-engine and --engine-port are mutually exclusive")
        }
    }

    /// Whether a consensus client is expected.
    ///
    /// - Parameter trust: the fork choice source; nil if the consensus runs inside the node.
    func isWanted(_ trust: TrustSource?) throws(SetupError) -> Bool {
        guard port == nil || trust != nil else {
            throw SetupError(
                """
                --engine-port applies only to proof-of-stake networks, and this chain's consensus runs inside the \
                node; remove the option
                """
            )
        }
        return port != nil || !isDisabled && trust == .nobody
    }

    /// Starts the server of the Engine API.
    ///
    /// - Returns: nil if the default port can't be opened. The node then logs a warning, and continues.
    func start(
        _ node: RunningNode, secretIn folder: String, beside others: [ChosenPort], logger: Logger,
        onPause: @escaping @Sendable () -> Void
    ) async throws -> (server: RPCServer, text: String)? {
        if port == nil, let other = others.first(where: { $0.port == Self.defaultPort && !$0.isUDP }) {
            logger.warning(
                "no consensus client can connect: \(other.option) uses port \(other.port); set --engine-port")
            return nil
        }
        let path = secretFile ?? folder + "/jwtsecret"
        let server = RPCServer(
            engineOf: node, secret: try EngineSecret.read(path), host: address,
            port: port.map(Int.init) ?? Self.defaultPort,
            allowedHosts: HTTPOptions.list(virtualHosts), logger: logger, onPause: onPause)
        do throws(RPCServerError) {
            let port = try await server.start()
            return (server, "\(server.url(port: port)), secret in \(path)")
        } catch {
            guard port == nil else { throw error }
            let port = ChosenPort(option: "--engine-port", port: UInt16(Self.defaultPort))
            logger.warning("no consensus client can connect: \(TakenPorts.named(error, among: [port]))")
            return nil
        }
    }

}

extension EngineSecret {
    /// Reads a secret from a file, and by default generates it if the file doesn't exist.
    package static func read(_ path: String, generates: Bool = true) throws(SetupError) -> EngineSecret {
        let text: String
        do throws(InputError) {
            text = try InputFile.text(path, .secret)
        } catch {
            guard error.isMissing, generates else { throw SetupError("\(error)") }
            let secret = EngineSecret.random()
            do throws(FileError) {
                try AtomicFile.write(("0x" + secret.hex).utf8, to: path, mode: 0o600, replacing: false)
            } catch {
                throw SetupError("\(error)")
            }
            return secret
        }
        guard let secret = EngineSecret(hex: text.bare) else {
            throw SetupError(
                """
                \(path) doesn't contain a JWT secret (64 hexadecimal digits); delete the file, and the next start \
                generates one
                """
            )
        }
        return secret
    }
}
