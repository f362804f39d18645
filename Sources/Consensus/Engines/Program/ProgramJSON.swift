import StarlingConsensusAPI
import StarlingJSONText

/// The JSON subset of the consensus plugin protocol, which every language parses the same way.
///
/// Numbers are at most `maxInteger` in magnitude, so JavaScript loses no digits. The output is ASCII without line breaks, even if it
/// contains text from a peer.
enum ProgramJSON {
    static let maxInteger: UInt64 = JSONReader.maxSafeInteger
    /// The maximum nesting of the data that a plugin saves or sends, not counting the top-level value.
    static let maxDepth: Int = 16

    static func read(_ text: [UInt8], depth: Int = maxDepth) throws(ProgramFault) -> ConsensusValue {
        let options: JSONReader.Options = JSONReader.Options(
            maxDepth: depth + 1, maxValues: 65_536, requiresSafeNumbers: true)
        do throws(JSONError) {
            return ConsensusValue(try JSONReader.read(text, options: options))
        } catch {
            let expected: String =
                switch error.reason {
                case .expected(let token): token
                case .trailingText: "the end of the line"
                case .tooDeep, .tooManyValues: "fewer values, or less nesting"
                case .malformed, .duplicateKey, .cancelled: "valid JSON"
                }
            throw ProgramFault("invalid JSON at byte \(error.offset): expected \(expected)")
        }
    }

    static func text(_ value: ConsensusValue) -> [UInt8] {
        let json: JSON = value.json { number in .number(Int64(exactly: number).map { String($0) } ?? String(number)) }
        var text: [UInt8] = []
        json.write(to: &text, asciiOnly: true)
        return text
    }
}
