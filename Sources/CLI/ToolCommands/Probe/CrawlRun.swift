import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCommandSupport
import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingFiles
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime

/// A crawl with its progress on standard error, and its result in a file.
struct CrawlRun {
    let file: String
    /// Whether each node is dialed over TCP for its client id.
    let asksForClients: Bool

    /// One node in the file.
    struct Entry: Encodable, Sendable {
        let id: String
        let enode: String
        var record: String?
        let latencyMs: Double
        var forkId: String?
        var client: String?
        private let isIPv4: Bool

        /// `isIPv4` isn't encoded, because only the summary needs it.
        private enum CodingKeys: CodingKey { case id, enode, record, latencyMs, forkId, client }

        var summarized: CrawlSummary.Node {
            CrawlSummary.Node(client: client, forkID: forkId, latencyMs: latencyMs, isIPv4: isIPv4)
        }

        init(_ report: DiscoveryReport) {
            let contact = report.record.flatMap { NodeContact($0, at: report.endpoint) }
            id = report.publicKey.nodeID.hex
            enode =
                (contact?.enode
                ?? EnodeURL(
                    publicKey: report.publicKey, host: .address(report.endpoint.ip), tcpPort: 0,
                    udpPort: report.endpoint.port)).description
            record = report.record?.description
            latencyMs = (report.latency / .microseconds(10)).rounded() / 100
            forkId = report.record?.forkID?.description
            isIPv4 = report.endpoint.ip.isV4
        }
    }

    /// The number of nodes that are dialed at a time.
    private static let maxDials = 32

    func run(from start: [EnodeURL], by version: DiscoveryVersion, for duration: Duration) async throws {
        let signals = SignalTrap()
        let progress = ProgressLine()
        let (reports, open) = try await visit(from: start, by: version, for: duration, signals, progress)
        var entries = reports.map { Entry($0) }
        if asksForClients { await addClients(to: &entries, signals, progress) }
        progress.end()
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        let json = try Array(encoder.encode(entries.sorted { $0.id < $1.id })) + [10]
        if file == "-" { printJSON(String(decoding: json, as: UTF8.self)) } else { try write(entries, json) }
        guard open > 0 || signals.wasCaught || reports.isEmpty else { return }
        if open > 0 {
            warn("the crawl stopped with \(counted(open, "node")) left to visit: the result is incomplete")
        } else if reports.isEmpty {
            warn("no bootnode responded; check --bootnodes and your firewall")
        } else {
            warn("interrupted before all client IDs were collected")
        }
        throw ExitCode.partial
    }

    func write(_ entries: [Entry], _ json: [UInt8]) throws {
        guard !entries.isEmpty || !FileManager.default.fileExists(atPath: file) else {
            return warn("no nodes were found, so \(file) is unchanged")
        }
        let picture = (file.hasSuffix(".json") ? String(file.dropLast(5)) : file) + ".svg"
        do {
            try AtomicFile.write(json, to: file)
            try AtomicFile.write(CrawlSummary(entries.map(\.summarized)).svg.utf8, to: picture)
        } catch {
            throw CleanExit.failure("the nodes can't be written: \(error)")
        }
        print("\(counted(entries.count, "node")) written to \(file), and a summary to \(picture)")
    }

    private func visit(
        from start: [EnodeURL], by version: DiscoveryVersion, for duration: Duration, _ signals: SignalTrap,
        _ progress: ProgressLine
    ) async throws(ProbeError) -> (reports: [DiscoveryReport], open: Int) {
        var reports: [DiscoveryReport] = []
        var open = 0
        var silent = 0
        for await step in try await ProbeTarget.client().crawl(from: start, by: version, for: duration) {
            if let report = step.report { reports.append(report) } else { silent += 1 }
            open = step.open
            progress.show("\(counted(reports.count, "node")) responded, \(silent) didn't, \(step.open) left to visit")
            if signals.wasCaught { break }
        }
        return (reports, open)
    }

    /// Dials the nodes, `maxDials` at a time, and records the client ID from each Hello.
    private func addClients(to entries: inout [Entry], _ signals: SignalTrap, _ progress: ProgressLine) async {
        let client = ProbeTarget.client(timeout: .seconds(5))
        let nodes = entries.indices.compactMap { index in
            (try? EnodeURL(entries[index].enode)).flatMap { $0.tcpPort == 0 ? nil : (index: index, enode: $0) }
        }
        var next = nodes.makeIterator()
        var done = 0
        await withTaskGroup(of: (Int, String?).self) { group in
            func dialNext() {
                guard !signals.wasCaught, let (index, enode) = next.next() else { return }
                group.addTask { (index, try? await client.rlpx(enode).hello.clientID) }
            }
            for _ in 0..<Self.maxDials { dialNext() }
            for await (index, name) in group {
                entries[index].client = name
                done += 1
                progress.show("\(done) of \(counted(nodes.count, "node")) queried for their client ID")
                dialNext()
            }
        }
    }
}
