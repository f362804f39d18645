import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingJSONRPC

/// One node's trace. It resumes when the node responds again, for example after a restart.
struct TraceSource: Sendable {
    private static let pollInterval: Duration = .milliseconds(100)

    let client: RPCClient
    private let filter: JSON
    /// The name in the cluster, or else the start of the node ID.
    private var name: String?
    private var nodeID: String = ""
    /// The trace's ID; nil unless it is running.
    private(set) var trace: JSON?

    /// Starts a trace on each node. It fails only if no node starts one.
    static func start(_ nodes: [(name: String?, client: RPCClient)], filter: JSON) async throws -> [TraceSource] {
        let results: [(source: TraceSource, problem: String?)] = await withTaskGroup { group in
            for (name, client) in nodes {
                group.addTask {
                    var source: TraceSource = TraceSource(client: client, filter: filter, name: name)
                    let problem: String? = await source.start()
                    return (source: source, problem: problem)
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        guard results.contains(where: { $0.problem == nil }) else {
            throw CleanExit.failure("starling: \(results.first?.problem ?? "there is no node to trace")")
        }
        for case (let source, let problem?) in results { warn("\(source.name ?? "a node") isn't traced: \(problem)") }
        return results.map(\.source)
    }

    /// Passes the node's messages to `merger` until the task is cancelled, and then stops the trace.
    func read(following subject: String?, into merger: TraceMerger) async {
        var source: TraceSource = self
        while !Task.isCancelled {
            var hasMore: Bool = false
            if source.trace == nil {
                try? await Task.sleep(for: .seconds(1))
                if await source.start() == nil { warn("tracing \(source.name ?? "") from now on") }
            } else {
                hasMore = await source.poll(following: subject, into: merger)
            }
            if !hasMore { try? await Task.sleep(for: Self.pollInterval) }
        }
        await source.stop()
    }

    /// Returns the problem; nil if the trace has started.
    private mutating func start() async -> String? {
        do {
            let result: JSON = try await client.call("admin_startTrace", json: [filter]).json
            trace = result["id"]
            nodeID = result["node"]?.string ?? ""
            name = name ?? String(nodeID.prefix(8))
            return nil
        } catch {
            return problem(error)
        }
    }

    /// Returns whether more messages wait.
    private mutating func poll(following subject: String?, into merger: TraceMerger) async -> Bool {
        do {
            let batch: JSON = try await client.call(
                "admin_readTrace", json: [trace ?? .null, subject.map(JSON.string) ?? .null], timeout: .seconds(15)
            ).json
            merger.add(TraceLine.lines(of: batch, node: name ?? "", nodeID: nodeID), now: .now)
            return batch["more"] == true
        } catch {
            guard !Task.isCancelled else { return false }
            // The failed call may have removed messages from the queue, so the trace can't continue without a gap.
            warn("the trace of \(name ?? "") is interrupted: \(problem(error))")
            await stop()
            return false
        }
    }

    private mutating func stop() async {
        guard let id = trace.take() else { return }
        // In a new task, because a cancelled one can't make a call.
        await Task { [client] in _ = try? await client.call("admin_stopTrace", json: [id], timeout: .seconds(1)) }.value
    }

    private func problem(_ error: any Error) -> String {
        (error as? RPCClient.Failure)?.description
            ?? "no response from \(client.url.redacted); check that the node runs"
    }
}
