import Foundation
import StarlingJSONRPC

/// A message of `admin_readTrace`, or the number of messages that a node has dropped.
struct TraceLine: Sendable {
    let node: String
    let nodeID: String
    /// Unix time in milliseconds.
    let time: Double
    let json: JSON

    static func lines(of batch: JSON, node: String, nodeID: String) -> [TraceLine] {
        var lines: [TraceLine] = (batch["messages"]?.array ?? []).map { message in
            TraceLine(node: node, nodeID: nodeID, time: number(message["timeMs"]), json: message)
        }
        if let lost = batch["lost"], number(lost) > 0 {
            let time: Double = lines.last?.time ?? Date().timeIntervalSince1970 * 1000
            lines.append(TraceLine(node: node, nodeID: nodeID, time: time, json: ["lost": lost]))
        }
        return lines
    }

    /// The approximate size in memory, in bytes.
    var weight: Int { 1_024 + 128 * (json["transactions"]?.array?.count ?? 0) }
    var isSent: Bool { self["direction"] == "out" }
    var bytes: Int { Int(Self.number(json["bytes"])) }
    var lost: Int { Int(Self.number(json["lost"])) }

    subscript(name: String) -> String { json[name]?.string ?? "" }

    /// Returns 0 for a value that is missing or implausible.
    private static func number(_ json: JSON?) -> Double {
        guard case .number(let text)? = json, let value = Double(text), (0..<1e14).contains(value) else { return 0 }
        return value
    }
}
