package import StarlingJSONRPC
import StarlingPeerBook
import StarlingPrimitives

/// Formats responses to admin_peers and the starling_peer… methods as tables for `starling peers`.
///
/// The response may come from another client: members that it lacks are shown as dashes.
package enum PeerTable {
    /// The table of a response to admin_peers.
    ///
    /// - Parameters:
    ///   - answer: the JSON-RPC response.
    ///   - now: milliseconds since the Unix epoch.
    /// - Throws: `refused` if the response is an error; `noAnswer` if it isn't a list.
    package static func peers(_ answer: [UInt8], now: Double) throws(PeerTableError) -> String {
        let peers = try result(answer)
        let rows = peers.map { peer in
            [
                short(peer["id"]), peer["network"]?["inbound"] == .bool(true) ? "in" : "out",
                peer["name"]?.string.map { cut($0, 32) } ?? "-", address(peer), latency(peer),
                digits(peer["score"]) ?? "-", standing(peer), offences(peer, now: now), usefulness(peer),
            ]
        }
        return table(
            ["id", "dir", "client", "address", "latency", "score", "standing", "offences", "usefulness"], rows)
            + "\(rows.count) \(rows.count == 1 ? "peer" : "peers")\n" + downloads(peers)
    }

    /// The table of what the peers are asked for, after an empty line; empty if nothing is being downloaded.
    private static func downloads(_ peers: [JSON]) -> String {
        func row(_ download: JSON, of peer: JSON) -> [String] {
            let rate = value(download["bytesPerSecond"]).map { ($0 / 100).rounded() / 10 }
            let kind = download["kind"]?.string.map { cut($0, 16) } ?? "-"
            let pause = download["paused"]?.string.map { cut($0, 32) } ?? "-"
            return [
                short(peer["id"]), kind, digits(download["pending"]) ?? "-", rate.map { "\($0) kB/s" } ?? "-", pause,
            ]
        }
        let rows = peers.flatMap { peer in (peer["downloads"]?.array ?? []).map { row($0, of: peer) } }
        return rows.isEmpty ? "" : "\n" + table(["id", "asked for", "pending", "rate", "reason for pause"], rows)
    }

    /// The table of a response to starling_peerBans; parameters and errors as for `peers`.
    package static func bans(_ answer: [UInt8], now: Double) throws(PeerTableError) -> String {
        let rows = try result(answer).map { ban in
            let isNode = ban["id"] != nil
            let why =
                ban["manual"] == .bool(true)
                ? "manual ban" : ban["offence"]?.string ?? "\(digits(ban["count"]) ?? "-") banned nodes at this address"
            let left =
                ban["permanent"] == .bool(true)
                ? "never" : value(ban["untilMs"]).map { time(max(0, $0 - now) / 1000) } ?? "-"
            return [
                isNode ? ban["id"]?.string ?? "-" : ban["address"]?.string ?? "-", why, left,
                isNode ? digits(ban["count"]) ?? "-" : "-",
            ]
        }
        return table(["node or address", "for", "ends in", "bans so far"], rows)
            + "\(rows.count) \(rows.count == 1 ? "ban" : "bans")\n"
    }

    /// The table of a response to starling_peerRefusals, with the newest `limit` rows; otherwise as `peers`.
    package static func refusals(_ answer: [UInt8], now: Double, limit: Int = .max) throws(PeerTableError) -> String {
        let all: [JSON] = try result(answer)
        let rows: [[String]] = all.suffix(limit).map { entry in
            let age: String = value(entry["lastMs"]).map { time(max(0, now - $0) / 1000) + " ago" } ?? "-"
            return [
                short(entry["id"]), entry["address"]?.string.map { cut($0, 47) } ?? "relayed", age,
                digits(entry["count"]) ?? "-", entry["reason"]?.string.map { cut($0, 200) } ?? "-",
            ]
        }
        let rest: String = all.count > rows.count ? "; 'peers refused' lists all" : ""
        return table(["id", "address", "last", "times", "reason"], rows)
            + "\(all.count) refused \(all.count == 1 ? "node" : "nodes")\(rest)\n"
    }

    /// The table of a response to starling_peerSources; parameters and errors as for `peers`.
    package static func sources(_ answer: [UInt8], now: Double) throws(PeerTableError) -> String {
        let rows = try result(answer).map { source in
            let kind = source["source"]?.string ?? "-"
            let counts = sourceColumns.map { digits(source[$0.member]) ?? "-" }
            return [sourceWords[kind] ?? cut(kind, 32)] + counts
        }
        return table(["source"] + sourceColumns.map(\.title), rows)
    }

    /// The table of a response to starling_discoveryTable; parameters and errors as for `peers`.
    package static func discovery(_ answer: [UInt8], now: Double) throws(PeerTableError) -> String {
        let entries = try result(answer)
        let rows = entries.map { [short($0["id"]), text($0["address"]), digits($0["distance"]) ?? "-", liveness($0)] }
        return table(["id", "address", "distance", "responds in"], rows)
            + "\(rows.count) \(rows.count == 1 ? "node" : "nodes"), \(entries.count { $0["live"] != .array([]) }) live\n"
    }

    /// Formats the result of starling_peerStatus.
    package static func status(_ status: JSON, now: Double) -> String {
        func ago(_ json: JSON?) -> String? { value(json).map { time(max(0, now - $0) / 1000) + " ago" } }
        let found = status["discovered"]
        let failure = status["lastFailure"]
        let source = found?["source"]?.string.flatMap { sourceWords[$0] } ?? "-"
        let wait = value(status["nextDialMs"]).map { max(0, $0 - now) / 1000 }
        let fields: KeyValuePairs<String, String?> = [
            "discovered": ago(found?["timeMs"]).map { "\($0), from \(source)" },
            "address": text(status["address"]), "responds in": liveness(status), "last dial": ago(status["lastDialMs"]),
            "last failure": ago(failure?["timeMs"]).map {
                "\($0): \(text(failure?["reason"])) (\(text(failure?["count"])) in a row)"
            },
            "score": digits(status["score"]), "next dial": wait.map { "in \(time($0))" },
        ]
        let events = (status["events"]?.array ?? []).suffix(8).map { event in
            let details = ["reason", "protocol", "message", "rule"].compactMap { event[$0] }.map(text)
            return [
                ago(event["timeMs"]) ?? "-",
                PeerEvent.Kind(rawValue: text(event["event"]))?.words ?? text(event["event"]),
                details.joined(separator: ", "),
            ]
        }
        return table([short(status["id"]), text(status["summary"])], fields.map { [$0, $1 ?? "-"] })
            + (events.isEmpty ? "" : "\n" + table(["when", "event", "details"], events))
    }

    private static func liveness(_ entry: JSON) -> String {
        let names = (entry["live"]?.array ?? []).map(text)
        return names.isEmpty ? "-" : names.joined(separator: " ")
    }

    private static func text(_ json: JSON?) -> String { json?.string.map { cut($0, 300) } ?? digits(json) ?? "-" }

    private static let sourceColumns = [
        (member: "offered", title: "offered"), (member: "dialable", title: "dialable"),
        (member: "onChain", title: "right chain"), (member: "known", title: "candidates"),
        (member: "connected", title: "connected"), (member: "useful", title: "useful"),
    ]

    private static let sourceWords = [
        "operator": "the operator", "memory": "an earlier run", "discv4": "discv4", "discv5": "discv5",
        "dns": "node lists (DNS)", "lan": "local network", "hearsay": "peer exchange", "inbound": "dialed this node",
    ]

    /// The result of a response as JSON; errors as for `peers`.
    package static func json(_ answer: [UInt8]) throws(PeerTableError) -> String {
        String(decoding: JSON.array(try result(answer)).encoded, as: UTF8.self) + "\n"
    }

    private static func result(_ answer: [UInt8]) throws(PeerTableError) -> [JSON] {
        let json: JSON
        do throws(JSONError) { json = try JSONReader.read(answer) } catch { throw .noAnswer }
        if let message = json["error"]?["message"]?.string { throw .refused(message.visible) }
        guard let elements = json["result"]?.array else { throw .noAnswer }
        return elements
    }

    private static func address(_ peer: JSON) -> String {
        peer["network"]?["remoteAddress"]?.string.map { cut($0, 47) } ?? "-"
    }

    /// The median latency of the last responses to requests for blocks; without any, the average of all responses.
    private static func latency(_ peer: JSON) -> String {
        let seconds = value(peer["latency"]?["p50"]) ?? value(peer["reputation"]?["usefulness"]?["latency"])
        return seconds.map { "\(Int(min($0, 1e6) * 1000)) ms" } ?? "-"
    }

    private static func standing(_ peer: JSON) -> String {
        var words: [String] = []
        if peer["network"]?["trusted"] == .bool(true) { words.append("trusted") }
        if peer["network"]?["static"] == .bool(true) { words.append("static") }
        if peer["reputation"]?["ignored"] == .bool(true) { words.append("ignored") }
        if words.isEmpty, peer["reputation"]?["protected"] == .bool(true) { words.append("protected") }
        if let subnet = value(peer["reputation"]?["subnetScore"]), subnet > 0 { words.append("subnet \(Int(subnet))") }
        return words.isEmpty ? "-" : words.joined(separator: ", ")
    }

    /// Formats a peer's offences, such as `3 requestTimeout 24 -> 14 (80 s ago)`.
    ///
    /// The fields are the count, the offence, the points added, the points left after decay, and the time of the last
    /// one.
    private static func offences(_ peer: JSON, now: Double) -> String {
        let parts = (peer["reputation"]?["offences"]?.array ?? []).map { part in
            let age = value(part["lastMs"]).map { " (\(time(max(0, now - $0) / 1000)) ago)" } ?? ""
            let (count, points) = (digits(part["count"]) ?? "-", digits(part["points"]) ?? "-")
            let name = part["offence"]?.string.map { cut($0, 32) } ?? "-"
            return "\(count) \(name) \(points) -> \(digits(part["left"]) ?? "-")\(age)"
        }
        return parts.isEmpty ? "-" : parts.joined(separator: "; ")
    }

    private static func usefulness(_ peer: JSON) -> String {
        let names = [("blocks", "blocks"), ("transactions", "tx"), ("bytes", "bytes")]
        let words = names.compactMap { member, word -> String? in
            guard let count = value(peer["reputation"]?["usefulness"]?[member]), count > 0 else { return nil }
            return "\(word) \(Int(min(count, 1e15)))"
        }
        return words.isEmpty ? "-" : words.joined(separator: ", ")
    }
}

/// The reason why a response can't be formatted.
package enum PeerTableError: Error, Hashable, Sendable {
    /// The response is a JSON-RPC error with this message.
    case refused(String)
    /// The response isn't JSON, or its result isn't an array.
    case noAnswer
}

extension PeerTableError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .refused(let message): message
        case .noAnswer: "the JSON-RPC response is not a list"
        }
    }
}

extension PeerTable {
    private static func value(_ json: JSON?) -> Double? {
        guard case .number(let text)? = json, let value = Double(text), value.isFinite else { return nil }
        return value
    }

    private static func digits(_ json: JSON?) -> String? { value(json).map { "\(Int(min(max($0, -1e15), 1e15)))" } }

    private static func short(_ json: JSON?) -> String { json?.string.map { cut($0, 8) } ?? "-" }

    /// Truncates a string and escapes its invisible characters, because text from peers is printed on a terminal.
    private static func cut(_ text: String, _ count: Int) -> String { String(text.prefix(count)).visible }

    private static func time(_ seconds: Double) -> String {
        let whole = Int(min(seconds, 1e9))
        if whole < 120 { return "\(whole) s" }
        return whole < 7_200 ? "\(whole / 60) min" : "\(whole / 3_600) h"
    }

    private static func table(_ head: [String], _ rows: [[String]]) -> String {
        TextTable(head, rows: rows, leftAligned: head.count).text + "\n"
    }
}
