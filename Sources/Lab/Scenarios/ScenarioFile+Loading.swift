import Foundation
import StarlingFiles
package import StarlingLab

extension ScenarioFile {
    /// Reads a scenario from a file.
    package static func load(_ path: String) throws(ScenarioError) -> Scenario {
        let text: [UInt8]
        do throws(InputError) {
            text = try InputFile.textBytes(path, .scenario)
        } catch {
            throw ScenarioError("\(error)")
        }
        return try parse(text, file: URL(fileURLWithPath: path).lastPathComponent)
    }
}
