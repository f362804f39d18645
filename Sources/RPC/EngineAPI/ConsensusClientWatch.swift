import StarlingEthNode
package import StarlingJSONRPC

/// Warns if the consensus client is silent or its JWT is rejected, and repeats each warning every five minutes. Also logs refused calls.
package struct ConsensusClientWatch: Sendable {
    /// The time without a fork choice update after which to warn.
    private static let silenceThreshold: Duration = HealthCheck.maxForkchoiceAge
    /// The interval between repeated warnings.
    private static let pause: Duration = .seconds(300)

    private var nextSilenceWarning: Duration = .zero
    private var nextTokenWarning: Duration = .zero

    /// Checks every five seconds until the task is cancelled. Returns at once if the node has no Engine API.
    package static func run(_ clients: ClientActivity, warn: (String) -> Void) async {
        var watch: ConsensusClientWatch = ConsensusClientWatch()
        let start: ContinuousClock.Instant = .now
        while !Task.isCancelled, let silence = clients.forkchoiceAge {
            if let line = clients.forkMismatch.takeLogLine() { warn(line) }
            if let line = clients.takeRefusals() { warn(line) }
            // A client whose payloads are refused isn't silent.
            let silence = clients.forkMismatch.warning() == nil ? silence : .zero
            watch.warnings(silence: silence, rejection: clients.takeRejection(), uptime: .now - start).forEach(warn)
            try? await Task.sleep(for: .seconds(5))
        }
    }

    /// - Parameter silence: the time since the last `engine_forkchoiceUpdated`, or since the start.
    mutating func warnings(silence: Duration, rejection: JWTRejection?, uptime: Duration) -> [String] {
        var warnings: [String] = []
        if let rejection, uptime >= nextTokenWarning {
            nextTokenWarning = uptime + Self.pause
            let remedy: String =
                switch rejection {
                case .expired, .stale, .future: "synchronize the clocks of both machines"
                case .missingToken, .invalidToken, .missingIssuedAt:
                    "give the consensus client the file of --jwt-secret"
                }
            warnings.append("the Engine API has rejected a JWT (\(rejection.rawValue)): \(remedy)")
        }
        if silence < Self.silenceThreshold {
            nextSilenceWarning = .zero
        } else if uptime >= nextSilenceWarning {
            nextSilenceWarning = uptime + Self.pause
            warnings.append(
                "no consensus client has called engine_forkchoiceUpdated for \(silence.components.seconds) s, and the chain "
                    + "can't advance without one: check that it is running, synced, and connected to this node's Engine API"
            )
        }
        return warnings
    }
}
