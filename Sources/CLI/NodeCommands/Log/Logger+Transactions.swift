import Logging
import StarlingEthCrypto
import StarlingGossip
import StarlingPrimitives

extension Logger {
    /// Logs each local transaction that was dropped or replaced. No rate limit applies: its sender relies on the node.
    func log(_ report: LocalTransactionReport) {
        for outcome in report.outcomes {
            let sender: String = outcome.sender.map { "\($0.checksummed), " } ?? ""
            let subject: String = "local transaction \(outcome.hash) (\(sender)nonce \(outcome.nonce))"
            switch outcome.status {
            case .replaced(let other):
                info("\(subject) replaced by \(other.map { "\($0)" } ?? "another one with its nonce")")
            default: warning("\(subject) dropped: \(outcome.status.reason ?? "")")
            }
        }
    }
}
