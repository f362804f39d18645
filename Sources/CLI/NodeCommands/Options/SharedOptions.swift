package import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingJSONRPC
import StarlingRuntime
import StarlingSansIO

/// The `--rpc.evmtimeout` option of `node` and `dev`.
struct EVMTimeoutOption: ParsableArguments {
    @Option(
        "rpc.evmtimeout", value: "time",
        help: "Execution timeout of eth_call and similar methods, such as 500ms; 0s for no limit.")
    var text: String = "5s"

    var duration: Duration { Duration(goText: text) ?? RPCOptions().callTime }

    func validate() throws {
        if Duration(goText: text) == nil {
            throw ValidationError(
                "--rpc.evmtimeout: '\(text)' is not a duration; use a value such as 5s or 500ms, up to 24h")
        }
    }
}

/// The `--rpc.max-request-size` option of `node` and `dev`.
struct RequestSizeOption: ParsableArguments {
    @Option(
        "rpc.max-request-size", value: "MiB",
        help: "Maximum size of a JSON-RPC request, from 1 to 64. With 17, debug_traceBlock accepts any block.")
    var mebibytes: Int = RPCOptions().maxBodyBytes >> 20

    var bytes: Int { mebibytes << 20 }

    func validate() throws {
        guard (1...64).contains(mebibytes) else { throw ValidationError("--rpc.max-request-size must be from 1 to 64") }
    }
}

/// The `--http.corsdomain` option of `node` and `dev`.
struct CORSOption: ParsableArguments {
    @Option(
        "http.corsdomain", value: "origin,…",
        help: "Comma-separated origins from which browsers may send requests; * for any. Default: none.")
    var text: String = ""

    var origins: [String] { HTTPOptions.list(text) }
}

/// The `--until-stdin-closes` flag of `node` and `dev`.
struct ShutdownOption: ParsableArguments {
    @Flag(
        help: ArgumentHelp(
            "Stop when standard input is closed, so that the node doesn't outlive its parent process.",
            visibility: .hidden))
    var untilStdinCloses: Bool = false

    func trapSignals() -> SignalTrap {
        // The node continues if the reader of its log closes the pipe.
        signal(SIGPIPE, SIG_IGN)
        return SignalTrap(alsoWhenStandardInputCloses: untilStdinCloses)
    }
}

/// The `--verbosity` option of `node`, `cluster` and `replay`.
package struct VerbosityOption: ParsableArguments {
    @Option(
        "verbosity", value: "level", help: "Node log level: \(LogLevels.names.joined(separator: ", ")), or 0 to 5.",
        completion: .list(LogLevels.names))
    var text: String = "info"

    package var level: Int { LogLevels.number(text) ?? 3 }

    package init() {}

    package func validate() throws {
        guard LogLevels.number(text) != nil else {
            throw ValidationError("--verbosity must be 0 to 5, or one of \(LogLevels.names.joined(separator: ", "))")
        }
    }
}

/// The log options of `node` and `replay`.
package struct LogOptions: ParsableArguments {
    @OptionGroup(section: nil) var verbosity: VerbosityOption

    @Option("log-format", value: "format", help: "Log format. json writes one object per line.")
    package var format: LogFormat = .text

    package init() {}

    package func makeLog() -> NodeLog { NodeLog(verbosity: verbosity.level, format: format) }
}
