import StarlingModels
import StarlingScenarios
import StarlingVirtualNetwork

/// The results as a self-contained web page: a table, and for each policy and limit the share of nodes over time.
struct PropagationPage {
    let rows: [PropagationRow]
    private let curves: [(name: String, delays: Distribution, reached: Double)]

    private static let colours = 5

    init(_ results: [(row: PropagationRow, result: Propagation)]) {
        rows = results.map(\.row)
        let limits = BlockForm.allCases.compactMap { form in results.first { $0.result.form == form }?.result }
        curves =
            results.map { ($0.row.name, $0.result.delays, $0.row.reached) }
            + limits.map { ("limit, \($0.form.rawValue)", $0.limit, 1) }
    }

    var text: String {
        """
        <!doctype html><html lang="en"><head><meta charset="utf-8"><title>Block propagation</title>
        <style>\(Plot.style)body{font:15px/1.5 system-ui,sans-serif;margin:2em auto;max-width:1000px;padding:0 1em;
        color:var(--ink);background:var(--card)}:root{color-scheme:light dark}
        .scroll{overflow-x:auto}td,th{padding:2px 10px;text-align:right}</style></head><body>
        <h1>Block propagation</h1>
        \(plot.html)
        <div class="scroll"><table><tr>\(PropagationRow.titles(of: rows).map { "<th>\($0)</th>" }.joined())</tr>
        \(rows.map(line).joined(separator: "\n"))
        </table></div><p>In parentheses: the physical limit.</p></body></html>

        """
    }

    private var plot: Plot {
        Plot(
            title: "Nodes that have received a block", xLabel: "milliseconds since the block was produced", yLabel: "%",
            lines: curves.enumerated().map { index, curve in
                let points = (0...200).map { step in
                    let share = Double(step) / 200
                    return (x: curve.delays.milliseconds(share), y: 100 * curve.reached * share)
                }
                return Plot.Line(name: curve.name, colour: index % Self.colours + 1, points: points)
            }, yEnd: 100)
    }

    private func line(_ row: PropagationRow) -> String {
        "<tr>\(row.cells(against: rows).map { "<td>\($0.text)</td>" }.joined())</tr>"
    }
}
