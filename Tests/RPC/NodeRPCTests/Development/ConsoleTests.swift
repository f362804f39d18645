import StarlingPrimitives
import Testing

@testable import StarlingDevChain

@Suite("console.log", .timeLimit(.minutes(2)))
struct ConsoleTests {
    private typealias Dev = DevelopmentFixture

    private static func word(_ value: UInt64) -> String { UInt256(value).bigEndian.hex }

    private static func string(_ text: String) -> String {
        word(UInt64(text.utf8.count)) + Hex.encode(Array(text.utf8))
    }

    @Test func decoding() throws {
        let address = "f39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
        let rows: [(input: String, text: String?)] = [
            ("51973ec9", ""), ("f82c50f1\(Self.word(7))", "7"), ("f5b1bba9\(Self.word(7))", "7"),
            ("2d5b6cb9\(UInt256.max.bigEndian.hex)", "-1"), ("32458eed\(Self.word(1))", "true"),
            ("2c2ecbc2000000000000000000000000\(address)", "0x\(address)"),
            ("0be77f56\(Self.word(32))\(Self.string("ab"))", "0x6162"),
            ("b60e72cc\(Self.word(64))\(Self.word(5))\(Self.string("%d%% of %s"))", "5% of %s"),
            ("b60e72cc\(Self.word(64))\(Self.word(5))\(Self.string("total"))", "total 5"),
            ("12345678", nil), ("f82c50f100", nil), ("41304fac\(Self.word(.max))", nil),
            ("41304fac\(Self.word(32))\(Self.word(.max))", nil),
        ]
        for (input, text) in rows {
            let found = ConsoleMessage.text(of: try #require([UInt8](hex: input)))
            #expect(found == text ?? "undecodable call 0x\(input)")
        }
    }

    @Test("transactions, calls and reverted estimates print each message once")
    func output() async throws {
        let (lines, sink) = AsyncStream.makeStream(of: String.self)
        let log: @Sendable (String) -> Void = { sink.yield($0) }
        try await Dev.run(log: log) { dev in
            func data(_ text: String) -> String { ",'data':'0x41304fac\(Self.word(32))\(Self.string(text))'" }
            // Forwards its input to the console.
            let code = "365f5f375f5f365f6a636f6e736f6c652e6c6f675afa"
            try await dev.install(code)
            try await dev.send(data("two\nlines\u{1b}"))
            try await dev.call("eth_call", Dev.request(data("call")))
            try await dev.call("anvil_setLoggingEnabled", "false")
            try await dev.call("eth_call", Dev.request(data("hidden")))
            try await dev.call("anvil_setLoggingEnabled", "true")
            try await dev.install(code + "5f5ffd")
            _ = try await dev.error("eth_sendTransaction", Dev.request(data("estimate")))
            try await dev.send(data("reverted") + ",'gas':'0x10000'")
            try await dev.send(",'gas':'0x10000'")
        }
        var messages: [String] = []
        for await line in lines {
            if line.hasPrefix("block 3") { break }
            if !line.hasPrefix("block") { messages.append(line) }
        }
        #expect(messages == ["two", "lines ", "call", "estimate", "reverted"].map { "console.log: " + $0 })
    }
}
