import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingFiles

package struct CompareCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compare",
        abstract: "Compare block propagation and node lookup algorithms, and their resistance to attacks.",
        discussion: """
            All comparisons except 'budgets' simulate messages only: nodes have no sessions, chains or encryption, and \
            messages have the real sizes but no content. The same seed gives the same results.
            """,
        subcommands: [
            PropagationCommand.self, LookupCommand.self, AttacksCommand.self, SlotsCommand.self, BudgetsCommand.self,
        ])
}

extension Double {
    func text(_ digits: Int) -> String { String(format: "%.\(digits)f", self) }
}

enum CompareOutput {
    /// Parses names, separated by commas.
    static func cases<Case: RawRepresentable & CaseIterable>(_ text: String, _ option: String) throws -> [Case]
    where Case.RawValue == String {
        try text.split(separator: ",").map { name in
            guard let value = Case(rawValue: String(name)) else {
                let known = Case.allCases.map(\.rawValue).joined(separator: ", ")
                throw ValidationError("--\(option): '\(name)' is unknown; use \(known)")
            }
            return value
        }
    }

    /// Parses a single name; nil if none is given.
    static func choice<Case: RawRepresentable & CaseIterable>(_ text: String?, _ option: String) throws -> Case?
    where Case.RawValue == String {
        let chosen: [Case]? = try text.map { try cases($0, option) }
        guard chosen.map({ $0.count == 1 }) ?? true else { throw ValidationError("--\(option) takes only one name") }
        return chosen?.first
    }

    /// Writes JSON to a file, if a path is given.
    static func write(_ rows: [some Encodable], to path: String?) throws {
        try write(json(rows), to: path)
    }

    static func json(_ rows: [some Encodable]) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
        return String(decoding: try encoder.encode(rows), as: UTF8.self)
    }

    static func write(_ text: String, to path: String?) throws {
        guard let path else { return }
        do throws(FileError) {
            try AtomicFile.write(text.utf8, to: path)
        } catch {
            throw CleanExit.failure("compare: \(error)")
        }
    }

    /// The peak resident memory of this process, in MiB.
    static var peakMemory: Int {
        var usage = rusage()
        getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        return usage.ru_maxrss / 1_024
    }
}
