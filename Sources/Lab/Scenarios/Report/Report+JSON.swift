import Foundation
package import StarlingLab

extension Report {
    /// The report as JSON, with sorted keys.
    package func json() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return [UInt8](try encoder.encode(self))
    }

    /// Reads a report that `json` has written.
    package init(json: [UInt8]) throws { self = try JSONDecoder().decode(Report.self, from: Data(json)) }
}
