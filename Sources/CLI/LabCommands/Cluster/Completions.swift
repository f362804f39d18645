package import ArgumentParser
import Foundation
import StarlingCluster
import StarlingFaults
import StarlingFiles
import StarlingScenarios

/// The candidates for shell completion. The shell selects those that match the typed prefix.
package enum Completions {
    static let topologies: [String] = ["discovery", "full", "ring", "line", "star", "sentries", "random-8"]

    /// Completes the names and files of scenarios and playbooks.
    package static func scenarios(and others: [String] = []) -> CompletionKind {
        .custom { _, _, prefix in
            ((try? ScenarioFolder.names()) ?? []) + ScenarioFolder.playbooks + others + jsonFiles(prefix)
        }
    }

    static let playbooks: CompletionKind = .custom { _, _, prefix in ScenarioFolder.playbooks + jsonFiles(prefix) }

    static let nodes: CompletionKind = .custom { words, _, prefix in nodeNames(words, prefix) }

    /// Completes the arguments after the action of `cluster disrupt`.
    static let faultTargets: CompletionKind = .custom { words, _, prefix in
        if words.contains("apply") { return jsonFiles(prefix) }
        return words.contains("clear") ? plain(status(words)?.faults?.map(\.name) ?? []) : nodeNames(words, prefix)
    }

    /// Repairs ArgumentParser's script for fish, whose `argparse` rejects option names with a dot, such as `http.port`.
    package static func repairingFishScript(_ script: String) -> String {
        script.replacing(
            "$option_specs -- $unparsed_tokens",
            with: "(string replace -a -- . _ $option_specs) -- (string replace -a -- . _ $unparsed_tokens)")
    }

    private static func nodeNames(_ words: [String], _ prefix: String) -> [String] {
        let earlier = prefix.lastIndex(of: ",").map { String(prefix[...$0]) } ?? ""
        return plain((status(words)?.names.selectableNames ?? ["all", "validators"]).map { earlier + $0 })
    }

    /// Returns the status of the cluster that a command line addresses, if it is running.
    private static func status(_ words: [String]) -> ControlReply? {
        let directory = words.drop { $0 != "--cluster" && $0 != "--datadir" }.dropFirst().first { $0 != "=" }
        return try? ControlClient(folder: directory).ask(ControlRequest(.status))
    }

    /// Returns the JSON and JSON5 files in the directory of a partial path and, once something is typed, its subdirectories.
    private static func jsonFiles(_ prefix: String) -> [String] {
        let typed = prefix.lastIndex(of: "/").map { String(prefix[...$0]) } ?? ""
        let directory = typed.isEmpty ? "." : UserPath.expandingTilde(typed)
        let names = ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).filter {
            $0.hasSuffix(".json5") || $0.hasSuffix(".json")
                || !prefix.isEmpty && access("\(directory)/\($0)/", F_OK) == 0
        }
        return plain(names.map { typed + $0 })
    }

    /// Omits names with shell syntax, because bash's `compgen -W` expands its candidates, including `$(…)`.
    private static func plain(_ names: [String]) -> [String] {
        names.filter { $0.allSatisfy { $0.isLetter || $0.isNumber || " +,-./_~".contains($0) } }
    }
}
