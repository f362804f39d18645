import StarlingCommandSupport
import StarlingPrimitives

/// An SVG summary of a crawl, with bar charts of clients, fork IDs, latencies and address families.
struct CrawlSummary {
    struct Node {
        /// The node's client ID; nil if it wasn't dialed, or didn't respond.
        var client: String?
        var forkID: String?
        let latencyMs: Double
        let isIPv4: Bool
    }

    private struct Chart {
        let title: String
        let bars: [(name: String, count: Int)]
    }

    /// The maximum number of bars in a chart; the remaining values share one further bar, "others".
    private static let maxBars = 10
    private static let width = 640
    private static let nameWidth = 240
    private static let rowHeight = 20
    private static let latencyLimits = [10, 25, 50, 100, 250, 500, 1000]

    private let count: Int
    private let charts: [Chart]

    init(_ nodes: [Node]) {
        count = nodes.count
        let clients = nodes.compactMap { $0.client.map { $0.prefix { $0 != "/" } }.map(String.init) }
        charts = [
            Self.chart("Clients", clients), Self.chart("Fork IDs", nodes.map { $0.forkID ?? "none in the record" }),
            Self.latencies(nodes.map(\.latencyMs)),
            Self.chart("Addresses", nodes.map { $0.isIPv4 ? "IPv4" : "IPv6" }),
        ].filter { !$0.bars.isEmpty }
    }

    private static func chart(_ title: String, _ names: [String]) -> Chart {
        let counts = Dictionary(names.map { ($0, 1) }, uniquingKeysWith: +)
        let sorted = counts.map { (name: $0.key, count: $0.value) }.sorted { ($1.count, $0.name) < ($0.count, $1.name) }
        let rest = sorted.dropFirst(maxBars).reduce(0) { $0 + $1.count }
        return Chart(title: title, bars: sorted.prefix(maxBars) + (rest > 0 ? [("others", rest)] : []))
    }

    private static func latencies(_ values: [Double]) -> Chart {
        var counts = [Int](repeating: 0, count: latencyLimits.count + 1)
        for value in values { counts[latencyLimits.firstIndex { value < Double($0) } ?? latencyLimits.count] += 1 }
        let names = latencyLimits.map { "below \($0) ms" } + ["\(latencyLimits.last ?? 0) ms and more"]
        return Chart(title: "Ping latency", bars: Array(zip(names, counts)).filter { $0.1 > 0 })
    }

    var svg: String {
        var y = 32
        var content = "<text class=\"title\" x=\"16\" y=\"\(y)\">\(counted(count, "node"))</text>\n"
        for chart in charts {
            y += 32
            content += "<text class=\"head\" x=\"16\" y=\"\(y)\">\(chart.title)</text>\n"
            let most = chart.bars.map(\.count).max() ?? 1
            for bar in chart.bars {
                y += Self.rowHeight
                let length = max(1, (Self.width - Self.nameWidth - 80) * bar.count / most)
                content += """
                    <text x="16" y="\(y)">\(Self.escaped(bar.name))</text>\
                    <rect x="\(Self.nameWidth)" y="\(y - 11)" width="\(length)" height="13"/>\
                    <text x="\(Self.nameWidth + length + 6)" y="\(y)">\(bar.count)</text>

                    """
            }
        }
        return """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 \(Self.width) \(y + 16)" width="\(Self.width)">
            <style>svg{background:#fff;font:13px system-ui,sans-serif}text{fill:#1d2126}rect{fill:#2563c4}
            .title{font-size:18px;font-weight:600}.head{fill:#667078}
            @media(prefers-color-scheme:dark){svg{background:#1c2024}text{fill:#e7eaec}rect{fill:#6ea8fe}.head{fill:#9aa4ac}}
            </style>
            \(content)</svg>

            """
    }

    /// Truncates an untrusted name, and escapes it for XML and display.
    private static func escaped(_ name: String) -> String {
        let text = name.visible
        let cut = text.count > 32 ? text.prefix(31) + "…" : text[...]
        return String(cut).htmlEscaped
    }
}
