import Consensus
import Scenarios
import Trials

extension Scenario {
    /// Selects the consensus plugin with this name, or else the one that the scenario file names.
    mutating func chooseConsensus(_ chosen: String? = nil) throws(ScenarioError) {
        guard let title = chosen ?? consensusName else { return }
        guard let plugin = StarlingProgram.plugins.first(where: { $0.title == title }) else {
            throw ScenarioError(
                "the consensus \(title) is unknown; this binary supports \(StarlingProgram.pluginNames.joined(separator: ", "))"
            )
        }
        consensus = plugin
    }

    /// Connects simulated nodes to the external plugin, and gives them logs if anything reads those.
    mutating func prepareForSimulator(_ external: ExternalConsensus, printsLogs: Bool = false) {
        makeEngine = external.contender(consensus).driver
        guard printsLogs || checks.contains(.warnings) else { return }
        makeLog = { SimulatedNodeLog($0, $1, $2, $3, isPrinted: printsLogs) }
    }

    /// Prints the name and description of each scenario.
    static func list(_ names: [String]) throws(ScenarioError) {
        for name in names { print(name.padding(to: 22) + (try ScenarioFolder.scenario(name)).about) }
    }
}
