import StarlingJSONRPC
import StarlingNodeRPC
import StarlingTestVectors
import Testing

@Suite("Development chain: filters and subscriptions after a rewind", .timeLimit(.minutes(3)))
struct RewindTests {
    enum Way: CaseIterable {
        case revert, setHead, reset
    }

    /// Logs the first word of its input.
    private static let logger = "5f355f5260205fa000"

    /// Mines a block with one log. Its hash depends only on the value and the parent.
    private static func emit(_ value: UInt64, _ dev: DevelopmentFixture) async throws {
        try await dev.install(logger)
        try await dev.call("evm_setNextBlockTimestamp", "\(try await dev.head("timestamp") + 1)")
        try await dev.send(",'data':'\(DevelopmentFixture.word(value))'")
    }

    private static func rewind(_ way: Way, _ snapshot: String, _ dev: DevelopmentFixture) async throws {
        switch way {
        case .revert: #expect(try await dev.call("evm_revert", "'\(snapshot)'") == .bool(true))
        case .setHead: try await dev.call("debug_setHead", "'0x0'")
        case .reset: try await dev.call("anvil_reset")
        }
    }

    /// The value of a log, negated if the log is removed.
    private static func value(_ log: JSONValue) -> Int {
        (Int(log["data"]?.string?.dropFirst(2) ?? "", radix: 16) ?? 0) * (log["removed"] == .bool(true) ? -1 : 1)
    }

    private static func changes(_ filter: String, _ dev: DevelopmentFixture) async throws -> [JSONValue] {
        try #require(try await dev.call("eth_getFilterChanges", "'\(filter)'").array)
    }

    @Test(
        "a filter reports the removed logs, then the new ones, even if a block has the same hash",
        arguments: Way.allCases)
    func filters(way: Way) async throws {
        try await DevelopmentFixture.run { dev in
            let (logs, blocks) = (try await dev.text("eth_newFilter", "{}"), try await dev.text("eth_newBlockFilter"))
            let pending = try await dev.text("eth_newPendingTransactionFilter")
            let snapshot = try await dev.text("evm_snapshot")
            for value: UInt64 in [1, 2] { try await Self.emit(value, dev) }
            #expect(try await Self.changes(logs, dev).map(Self.value) == [1, 2])
            let before = try await Self.changes(blocks, dev)
            #expect(try await Self.changes(pending, dev).count == 2)
            try await Self.rewind(way, snapshot, dev)
            for value: UInt64 in [1, 2, 3] { try await Self.emit(value, dev) }
            #expect(try await Self.changes(logs, dev).map(Self.value) == [-2, -1, 1, 2, 3])
            let after = try await Self.changes(blocks, dev)
            #expect(before.count == 2 && after.count == 3 && after.starts(with: before))
            #expect(try await Self.changes(pending, dev).count == 3)
            #expect(try await Self.changes(logs, dev).isEmpty)
        }
    }

    @Test func aLogFilterFailsIfARewindHasRemovedMoreThanIsKept() async throws {
        try await DevelopmentFixture.run { dev in
            let logs = try await dev.text("eth_newFilter", "{}")
            let blocks = try await dev.text("eth_newBlockFilter")
            // Logs 1.4 MB of zeros.
            try await dev.install("621500005fa000")
            let snapshot = try await dev.text("evm_snapshot")
            for _ in 0..<27 {
                try await dev.send(",'gas':'0xff0000'")
                _ = try await Self.changes(blocks, dev)
                #expect(try await Self.changes(logs, dev).count == 1)
            }
            try await Self.rewind(.revert, snapshot, dev)
            #expect(try await dev.error("eth_getFilterChanges", "'\(logs)'").contains("create a new filter"))
            #expect(try await Self.changes(blocks, dev).isEmpty)
        }
    }

    @Test("subscriptions continue", arguments: Way.allCases)
    func subscriptions(way: Way) async throws {
        try await DevelopmentFixture.run { dev in
            let port = dev.client.http.port
            try await StreamClient.webSocket(port: port) { logSocket in
                try await StreamClient.webSocket(port: port) { headSocket in
                    let logs = try await logSocket.subscribe(#""logs",{}"#)
                    let heads = try await headSocket.subscribe(#""newHeads""#)
                    for value: UInt64 in [1, 1, 2] {
                        let snapshot = try await dev.text("evm_snapshot")
                        try await Self.emit(value, dev)
                        #expect(Self.value(try await logSocket.notification(logs)) == Int(value))
                        #expect(try await headSocket.notification(heads)["hash"] == (try await dev.block()["hash"]))
                        try await Self.rewind(way, snapshot, dev)
                        #expect(Self.value(try await logSocket.notification(logs)) == -Int(value))
                    }
                }
            }
        }
    }

    @Test("a filter follows several rewinds between two polls, and a revert to a later block")
    func severalRewinds() async throws {
        try await DevelopmentFixture.run { dev in
            let logs = try await dev.text("eth_newFilter", "{}")
            for value: UInt64 in [1, 2] { try await Self.emit(value, dev) }
            let snapshot = try await dev.text("evm_snapshot")
            #expect(try await Self.changes(logs, dev).map(Self.value) == [1, 2])
            try await dev.call("debug_setHead", "'0x1'")
            try await Self.emit(3, dev)
            try await dev.call("debug_setHead", "'0x0'")
            try await Self.emit(4, dev)
            #expect(try await Self.changes(logs, dev).map(Self.value) == [-2, -1, 4])
            try await dev.call("evm_revert", "'\(snapshot)'")
            #expect(try await Self.changes(logs, dev).map(Self.value) == [-4, 1, 2])
        }
    }
}
