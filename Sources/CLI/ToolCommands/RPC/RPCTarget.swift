import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingJSONRPC
import StarlingMonitoring

/// The options of commands that query a running node.
struct RPCTarget: ParsableArguments {
    @OptionGroup var endpoint: RPCEndpoint

    @Flag(help: "Print JSON, for scripts.")
    var json = false

    /// Calls a method. Failures become messages with a remedy.
    func call(_ method: String, _ parameters: [String] = []) async throws -> RPCClient.Reply {
        try await withClient { try await $0.call(method, parameters) }
    }

    /// Runs `body` with a client of the node. Failures become messages with a remedy.
    func withClient<Value>(_ body: (RPCClient) async throws -> Value) async throws -> Value {
        let client = try endpoint.client()
        do {
            return try await body(client)
        } catch let status as ExitCode {
            throw status
        } catch let error as RPCClient.Failure {
            throw CleanExit.failure("starling: \(error)")
        } catch {
            throw CleanExit.failure(
                "starling: \(endpoint.silence)")
        }
    }

    /// Calls a method and prints its result as a table, or with `--json` as JSON.
    ///
    /// - Parameter table: makes the table from the response and the Unix time in milliseconds.
    func show(_ method: String, _ table: ([UInt8], Double) throws -> String) async throws {
        let answer: [UInt8] = Array(try await call(method).data)
        do {
            if json { return printJSON(try PeerTable.json(answer)) }
            print(try table(answer, Date().timeIntervalSince1970 * 1000), terminator: "")
        } catch {
            throw CleanExit.failure("starling: \(error)")
        }
    }
}
