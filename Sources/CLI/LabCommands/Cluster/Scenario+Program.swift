import StarlingCommandSupport
import StarlingEngines
package import StarlingLab
import StarlingScenarios

extension Scenario {
    /// Selects the consensus plugin with this name, or else the one that the scenario file names.
    package mutating func chooseConsensus(_ chosen: String? = nil) throws(ScenarioError) {
        guard let title = chosen ?? consensusName else { return }
        guard let plugin = Program.plugins.first(where: { $0.title == title }) else {
            throw ScenarioError(
                "the consensus \(title) is unknown; this binary supports \(Program.pluginNames.joined(separator: ", "))"
            )
        }
        consensus = plugin
    }

    /// Prints the name and description of each scenario.
    package static func list(_ names: [String]) throws(ScenarioError) {
        for name in names { print(name.padding(to: 22) + (try ScenarioFolder.scenario(name)).about) }
    }
}
