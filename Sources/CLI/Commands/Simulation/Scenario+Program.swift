import Consensus
import Scenarios

extension Scenario {
    /// Takes the consensus of this name from the program's, or else the one that the file names.
    mutating func chooseConsensus(_ chosen: String? = nil) throws(ScenarioError) {
        guard let title = chosen ?? consensusName else { return }
        guard let plugin = StarlingProgram.plugins.first(where: { $0.title == title }) else {
            throw ScenarioError(
                "the consensus \(title) is unknown; this binary supports \(StarlingProgram.pluginNames.joined(separator: ", "))"
            )
        }
        consensus = plugin
    }

    /// Prints a line about each.
    static func list(_ names: [String]) throws(ScenarioError) {
        for name in names { print(name.padding(to: 22) + (try ScenarioFolder.scenario(name)).about) }
    }
}
