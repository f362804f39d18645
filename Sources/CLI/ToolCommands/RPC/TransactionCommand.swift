import ArgumentParser
import StarlingCommandSupport
import StarlingJSONRPC
import StarlingPrimitives

package struct TransactionCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "tx", abstract: "Show the status of a transaction on a running node.",
        discussion: """
            The status is pending (executable), queued (not executable yet), parked (waiting outside the pool), mined, \
            replaced or dropped. Query the node that the transaction was submitted to: only that one tracks it to the end.

            The exit code is 1 if the transaction is replaced, dropped or unknown.
            """)

    @Argument(help: "Transaction hash.")
    var hash: String

    @OptionGroup var target: RPCTarget

    func run() async throws {
        guard let hash = Hash32(hex: hash) else {
            throw ValidationError("'\(hash)' is not a transaction hash; use 0x and 64 hexadecimal digits")
        }
        let result: JSON = try await target.call("starling_transactionStatus", ["\(hash)"]).json
        if target.json {
            printJSON(String(decoding: result.encoded, as: UTF8.self))
        } else {
            print(Self.text(of: result).visible)
        }
        guard ["pending", "queued", "parked", "mined"].contains(result["status"]?.string) else {
            throw ExitCode.failure
        }
    }

    /// Describes a result of `starling_transactionStatus` in one line.
    static func text(of result: JSON) -> String {
        let status: String = result["status"]?.string ?? "unknown"
        switch status {
        case "mined":
            let number: UInt64? = result["blockNumber"]?.string.flatMap { UInt64($0.dropFirst(2), radix: 16) }
            return status + (number.map { " in block \($0)" } ?? "")
        case "replaced": return "replaced by \(result["replacedBy"]?.string ?? "another transaction with its nonce")"
        case "unknown": return "unknown: not in this node's chain or pool; query the node that it was submitted to"
        default: return status + (result["reason"]?.string.map { ": \($0)" } ?? "")
        }
    }
}
