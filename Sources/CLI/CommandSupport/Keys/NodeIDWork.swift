import Foundation
package import StarlingEthCrypto
import StarlingFiles

/// Generates keys whose node ids carry proof of work.
package enum NodeIDWork {
    /// The valid numbers of bits. More would take weeks.
    package static let range = 0...40

    /// Generates a key whose node id has `work` bits, and shows the progress on standard error.
    package static func makeKey(work: Int) -> PrivateKey {
        var random = SystemRandomNumberGenerator()
        let start = Date()
        var reported = start
        var tries: UInt64 = 0
        while true {
            let key = PrivateKey.generate(using: &random)
            if work <= 0 || key.publicKey.nodeID.work >= work { return key }
            tries += 1
            guard tries % 4_096 == 0, Date().timeIntervalSince(reported) >= 2 else { continue }
            reported = Date()
            let rate = Double(tries) / reported.timeIntervalSince(start)
            let expected = UInt64(1) << UInt64(work)
            say(
                "\(tries) keys tried, \(Int(rate)) per second; one in \(expected) qualifies, which takes "
                    + "\(seconds(expected, rate)) on average"
            )
        }
    }

    private static func say(_ line: String) { OutputDescriptor.standardError.writeLine(line) }

    private static func seconds(_ expected: UInt64, _ rate: Double) -> String {
        let seconds = Double(expected) / max(rate, 1)
        return seconds < 120 ? "\(Int(seconds)) s" : "\(Int(min(seconds / 60, 1e9))) min"
    }
}
