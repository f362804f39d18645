import StarlingAssets
import StarlingJSONRPC
import StarlingSansIO

// Metrics of JSON-RPC and Engine API clients, and of the build.
extension NodeMetrics {
    func addProgram(_ text: inout ExpositionText) {
        let commit = EmbeddedFiles.commit.isEmpty ? "unknown" : EmbeddedFiles.commit
        text.add(
            .gauge, "starling_build_info", "Always 1; the labels hold the version and commit.",
            [.init(1, [("version", profile.version), ("commit", commit)])])
    }

    func addClients(_ text: inout ExpositionText) {
        let calls = clients.calls
        text.add(
            histograms: "starling_rpc_call_seconds",
            "Duration of JSON-RPC and Engine API calls, by method.",
            calls.map { ([("method", $0.method)], $0.calls.times) })
        text.add(
            .counter, "starling_rpc_call_errors_total", "Calls that returned an error, by method.",
            calls.map { .init($0.calls.errorCount, [("method", $0.method)]) })
        text.add(
            .counter, "starling_rpc_refused_tokens_total", "JSON-RPC requests with a missing, wrong or expired token.",
            [.init(clients.refusedTokens)])
        if let age = clients.forkchoiceAge {
            text.add(
                .gauge, "starling_forkchoice_age_seconds",
                "Time since the consensus client's last fork choice update, or time spent waiting for the first one.",
                [.init(age.inSeconds)])
        }
    }
}

extension NodeProfile {
    /// The version in the client id, such as 0.1.0 in `starling/my-node/v0.1.0/linux-amd64/swift6`; empty if it has
    /// none.
    var version: String {
        let parts = clientID.split(separator: "/").filter {
            $0.hasPrefix("v") && $0.dropFirst().first?.isNumber == true
        }
        // The last match is the version, because the operator's name for the node precedes it.
        return parts.last.map { String($0.dropFirst()) } ?? ""
    }
}
