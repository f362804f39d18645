import ArgumentParser
import NodeRPC
import SansIO

/// The `--rpc.evmtimeout` option of `node` and `dev`.
struct EVMTimeoutOption: ParsableArguments {
    @Option(
        name: .customLong("rpc.evmtimeout"),
        help: ArgumentHelp(
            "Execution timeout of eth_call and similar methods, such as 500ms; 0s for no limit.",
            valueName: "time"))
    var text: String = "5s"

    var duration: Duration { Duration(goText: text) ?? RPCOptions().callTime }

    func validate() throws {
        if Duration(goText: text) == nil {
            throw ValidationError(
                "--rpc.evmtimeout: '\(text)' is not a duration; use a value such as 5s or 500ms, up to 24h")
        }
    }
}
