import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingFiles
import StarlingLab

struct JUnitOption: ParsableArguments {
    @Option(
        help: ArgumentHelp("Write the results to this file as JUnit XML.", valueName: "file"), completion: .file())
    var junit: String?

    func write(_ verdicts: [Report.Verdict], suite: String, seconds: Double) throws {
        guard let junit else { return }
        do throws(FileError) {
            try Folder.make(URL(fileURLWithPath: junit).deletingLastPathComponent().path)
            try AtomicFile.write(JUnit.text(verdicts, suite: suite, seconds: seconds).utf8, to: junit)
        } catch {
            throw CleanExit.failure("--junit: \(error)")
        }
    }
}
