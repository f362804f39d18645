import Foundation
import StarlingFaults
import StarlingFiles
import StarlingJSONRPC
import StarlingMonitoring
import Synchronization

/// The backend of a cluster's dashboard.
///
/// It serves the snapshots that the supervisor's loop publishes, proxies JSON-RPC to the nodes, and accepts requests to
/// stop, start, pause, resume and disrupt them.
final class ClusterPage: Sendable {
    private struct State {
        var snapshot: NetworkSnapshot?
        var lastLook = Date.distantPast
        var nodes: [String: RPCClient] = [:]
        var faults: FaultHistory = FaultHistory()
    }

    /// A request from the dashboard: a command for a node, a fault to add, or the name of a fault to clear.
    private struct Wish: Decodable {
        let command: ControlRequest.Command?
        let node: String?
        let fault: FaultOrder?
        let clear: String?
        let key: String

        var request: ControlRequest? {
            if let fault { return ControlRequest(.add(fault)) }
            if let clear { return ControlRequest(.clear(clear)) }
            guard let command, let node, [.stop, .start, .pause, .resume].contains(command) else { return nil }
            return ControlRequest(command, nodes: [node])
        }
    }

    /// The dashboard's port if the nodes have the standard JSON-RPC ports.
    private static let standardPort = 8544
    /// The seconds without a request after which the dashboard counts as closed.
    private static let attention = 10.0

    private let state = Mutex(State())
    private let access: OverviewAccess = .init()
    private let control: ControlServer?
    private let samples: SampleArchive
    private let disruptoor: DisruptoorRoutes?
    /// The access key for changing the cluster and for IPC. Every local user can reach the port, but only the cluster's
    /// owner sees the key.
    private let key = (0..<2).map { _ in String(UInt64.random(in: .min ... .max), radix: 36) }.joined()

    init(_ control: ControlServer?, samples: SampleArchive) {
        self.control = control
        self.samples = samples
        disruptoor = control.map(DisruptoorRoutes.init)
    }

    /// Starts the dashboard's server.
    ///
    /// - Parameter isStandard: whether the nodes have the standard ports.
    /// - Returns: the server and the dashboard's URL; nil if no port could be opened.
    func open(isStandard: Bool) async -> (server: PageServer, url: String)? {
        for port in (isStandard ? [Self.standardPort] : []) + [0] {
            let server = PageServer(port: port) { [self] request in await answer(request) }
            if let port = try? await server.start() { return (server, "http://127.0.0.1:\(port)/#key=\(key)") }
        }
        return nil
    }

    /// Whether the dashboard is open in a browser. Snapshots are built only then.
    var isWatched: Bool { state.withLock { Date().timeIntervalSince($0.lastLook) < Self.attention } }

    /// Updates the targets of the JSON-RPC proxy and the fault history. Call it also while the dashboard is closed.
    ///
    /// - Parameter pids: the process IDs of the cluster's own nodes.
    func track(_ rows: [StatusTable.Row], pids: [Int32?], _ laboratory: Laboratory, at now: Date) {
        access.track(rows, pids: pids)
        let outages = rows.indices.filter {
            [.stopped, .paused, .dead].contains(rows[$0].state) && laboratory.holder(of: $0) == nil
        }
        let faults = laboratory.shown(at: now).map(\.text) + outages.map { "\(rows[$0].name) \(rows[$0].state)" }
        state.withLock { state in
            state.faults.observe(faults, at: now)
            let known = exchange(&state.nodes, with: [:])
            for row in rows {
                let isKnown = known[row.name]?.url.absoluteString == row.url
                state.nodes[row.name] =
                    isKnown ? known[row.name] : URL(string: row.url).map { RPCClient(url: $0, socket: row.socket) }
            }
        }
    }

    func publish(_ snapshot: NetworkSnapshot) {
        var snapshot = snapshot
        snapshot.faultHistory = state.withLock { $0.faults.spans }
        state.withLock { $0.snapshot = snapshot }
    }

    private func answer(_ request: PageServer.Request) async -> PageServer.Answer {
        if let disruptoor, request.path.hasPrefix("/\(key)/") {
            return await disruptoor.answer(request, path: String(request.path.dropFirst(key.count + 1)))
        }
        guard !request.path.hasPrefix("/v1/") else {
            return .refused(
                "the URL lacks the access key: use the 'disruptoor' URL from '\(ProgramName.invoked) cluster info'")
        }
        switch (request.path, request.body) {
        case (let path, nil) where path == "/cluster" || path.hasPrefix("/cluster/"):
            return await look(hasKey: path == "/cluster/" + key)
        case ("/cluster", let body?): return await carryOut(body)
        case (let path, nil) where path.hasPrefix("/samples/"):
            guard let (name, node, hasKey) = target(of: path) else { return .unknown }
            if !hasKey, (try? await node.overHTTP.call("starling_history", ["0x1"])) == nil { return .unknown }
            return .json(samples.json(of: name))
        case (let path, let body?) where path.hasPrefix("/node/"):
            guard let (_, node, hasKey) = target(of: path) else { return .unknown }
            guard let answer = try? await (hasKey ? node : node.overHTTP).forward(Data(body)) else {
                return .refused("the node is not responding")
            }
            return .json(Array(answer))
        default: return .unknown
        }
    }

    /// Parses `/ROUTE/NODE`, or `/ROUTE/NODE/KEY`. Without the key, a visitor gets only what the node serves over HTTP.
    private func target(of path: String) -> (name: String, node: RPCClient, hasKey: Bool)? {
        let parts: [String] = path.split(separator: "/").dropFirst().map(String.init)
        guard let name = parts.first, let node = state.withLock({ $0.nodes[name] }) else { return nil }
        return (name, node, parts == [name, key])
    }

    /// Returns the newest snapshot. The first request after the dashboard was closed waits up to 5 s for a fresh one.
    private func look(hasKey: Bool) async -> PageServer.Answer {
        for _ in 0..<100 {
            let snapshot = state.withLock { state in
                if Date().timeIntervalSince(state.lastLook) >= Self.attention { state.snapshot = nil }
                state.lastLook = Date()
                return state.snapshot
            }
            let isAllowed: Bool? = hasKey ? true : access.isOpen
            guard isAllowed != false else {
                return .refused("a node restricts its JSON-RPC: open the dashboard URL that the cluster printed")
            }
            if isAllowed == true, let snapshot,
                let text = try? JSONEncoder().encode(hasKey ? snapshot : snapshot.withoutLogLines)
            {
                return .json(Array(text))
            }
            try? await Task.sleep(nanoseconds: 50_000_000)
        }
        return .refused("the cluster is busy")
    }

    private func carryOut(_ body: [UInt8]) async -> PageServer.Answer {
        guard let wish = try? JSONDecoder().decode(Wish.self, from: Data(body)),
            let request = wish.request
        else { return .refused("invalid request: expected a command, a node and the access key") }
        guard wish.key == key else {
            return .refused("wrong access key: open the dashboard URL that the cluster printed")
        }
        guard let control else { return .refused("this cluster has no control socket") }
        do throws(ClusterError) {
            _ = try await control.reply(to: request)
            return .json(Array("{}".utf8))
        } catch {
            return .refused("\(error)")
        }
    }
}
