import Foundation
import StarlingBlocks
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingRocksStore
import StarlingStorage
import StarlingSync
import StarlingTestTries
import StarlingTrie

/// A state that is fetched from peers by `snap`.
///
/// The bound is what nobody can do without: the proofs of the same responses, and the same records (accounts, slots, trie nodes) in
/// sorted files of the database.
enum StateFigures {
    static let group = "state"
    private static let rounds = 3

    static func all() throws -> [Figure] {
        try inFolder { folder in
            let accounts = try SourceState(folder: folder + "/accounts", accounts: 1_000_000)
            defer { accounts.store.close() }
            let slots = try SourceState(folder: folder + "/slots", accounts: 50, slots: 200_000)
            defer { slots.store.close() }
            return try figures("account", accounts, count: accounts.accounts, folder)
                + figures("slot", slots, count: slots.slots, folder)
        }
    }

    /// The peak of the memory while 10 million accounts are fetched, with that of their server.
    static func memory() throws -> [Figure] {
        try inFolder { folder in
            let source = try SourceState(folder: folder + "/source", accounts: 10_000_000)
            defer { source.store.close() }
            try Data("5".utf8).write(to: URL(fileURLWithPath: "/proc/self/clear_refs"))
            let store = try RocksStore.open(path: folder + "/fetched", columns: ChainStore.columns)
            defer { store.close() }
            _ = try StateFetch(from: source, into: store)
            let status = try String(contentsOfFile: "/proc/self/status", encoding: .utf8)
            let line = status.split(separator: "\n").first { $0.hasPrefix("VmHWM:") }
            guard let peak = line?.split(whereSeparator: \.isWhitespace).dropFirst().first.flatMap({ Double($0) })
            else {
                throw BenchFailure.unexpected("no VmHWM in /proc/self/status")
            }
            return [Figure(group, "10 M accounts fetched and served: memory", peak / 1024, "MiB", goal: .atMost(1024))]
        }
    }

    private static func inFolder(_ body: (String) throws -> [Figure]) throws -> [Figure] {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("starling-bench-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        return try body(folder)
    }

    private static func figures(
        _ name: String, _ source: SourceState, count: Int, _ folder: String
    ) throws -> [Figure] {
        var (stored, bare, served) = (Timing(), Timing(), Timing())
        for round in 0..<rounds {
            let path = "\(folder)/\(name)-\(round)"
            let store = try RocksStore.open(path: path, columns: ChainStore.columns)
            defer { store.close() }
            let fetch = try StateFetch(from: source, into: store, isRecording: true)
            stored.samples.append(fetch.storing)
            served.samples.append(fetch.serving)
            bare.samples.append(try bareCost(of: fetch.responses, source, store, path + "-bare"))
        }
        let each = Double(count)
        return [
            Figure(
                group, "\(name) verified and inserted", stored, besides: "proofs and sorted files", bare, per: each,
                unit: "us", goal: .ratio(1 / 1.2)),
            Figure(group, "\(name) served", served, per: each, unit: "us"),
        ]
    }

    private static func bareCost(
        of responses: [(request: SnapRequest, items: [UInt8])], _ source: SourceState, _ fetched: RocksStore,
        _ path: String
    ) throws -> Double {
        var ranges: [ProvenRange] = []
        for (request, items) in responses { ranges += try ProvenRange.all(in: items, of: request, source) }
        let store = try RocksStore.open(path: path, columns: ChainStore.columns)
        defer { store.close() }
        let start = Clock.process
        for range in ranges {
            _ = try RangeProof.verify(
                root: range.root, first: range.first, keys: range.keys, values: range.values, nodes: range.nodes)
        }
        var cost = Clock.process - start
        for column in [Column.accounts, .slots, .trieNodes] {
            var rows: [(key: [UInt8], value: [UInt8])] = []
            try fetched.scan(column) { key, value in
                rows.append((key, value))
                return true
            }
            let start = Clock.process
            let loader = try store.loader(for: column)
            for row in rows { try loader.add(row.key[...], row.value[...]) }
            try loader.finish()
            cost += Clock.process - start
        }
        return cost
    }
}
