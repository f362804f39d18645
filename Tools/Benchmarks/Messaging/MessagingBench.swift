import Foundation
import StarlingP2P

/// `starling-bench-messaging [--quick] [--json FILE]` measures byte streams and topics through the public API, with all
/// nodes in this process. `./Tools/bench messaging` builds and runs it. `--quick` only checks that it works.
@main
enum MessagingBench {
    /// The JSON format of the other benchmarks.
    struct Report: Encodable {
        let date: String
        let processor: String
        let features: [String]
        let figures: [Figure]
    }

    static let settings: P2PSettings = .init(host: "127.0.0.1") { $0.node.discoveryEnabled = false }

    static func main() async {
        do { try await run(CommandLine.arguments) } catch { Terminal.exit(error) }
    }

    private static func run(_ arguments: [String]) async throws {
        let isQuick = arguments.contains("--quick")
        // Streams come first, because they report the peak memory of the process.
        var figures = try await StreamFigures.measure(megabytes: isQuick ? 50 : 1000)
        for size in [100, 100_000] {
            figures += try await TopicFigures.measure(size: size, for: isQuick ? .milliseconds(300) : .seconds(5))
        }
        for figure in figures { Terminal.show(figure.description) }
        guard let path = arguments.drop(while: { $0 != "--json" }).dropFirst().first else { return }
        let model = try field("model name", of: "/proc/cpuinfo") ?? "unknown"
        let family = try field("cpu family", of: "/proc/cpuinfo") ?? "?"
        let flags = try field("flags", of: "/proc/cpuinfo")?.components(separatedBy: " ") ?? []
        let report = Report(
            date: ISO8601DateFormatter().string(from: Date()), processor: "\(model) (family \(family))",
            features: ["aes", "vaes", "avx2", "avx512f", "bmi2", "sha_ni"].filter { flags.contains($0) },
            figures: figures)
        try JSONEncoder().encode(report).write(to: URL(fileURLWithPath: path))
    }

    /// Reads a `name: value` line.
    static func field(_ name: String, of path: String) throws -> String? {
        let line = try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").first { $0.hasPrefix(name) }
        return line?.split(separator: ":").last?.trimmingCharacters(in: .whitespaces)
    }

    static func noise(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8.random(in: 0 ... .max) } }
}

struct Figure: Encodable, CustomStringConvertible {
    let group: String = "messaging"
    let name: String
    let value: Double
    let unit: String
    var besides: String?
    var reference: Double?
    var ratio: Double?
    var goal: String?
    var isMet: Bool?

    var description: String {
        let text = "\(name): \(String(format: "%.1f", value)) \(unit)"
        guard let besides, let reference, let ratio, let goal else { return text }
        let comparison = String(format: "%.1f, ratio %.2f", reference, ratio)
        return "\(text); \(besides): \(comparison) (goal: \(goal), \(isMet == true ? "met" : "MISSED"))"
    }
}

struct BenchFailure: Error, CustomStringConvertible {
    let description: String
}
