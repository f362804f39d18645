import Foundation
import StarlingFiles

/// A binary that may run the nodes of a cluster.
package enum NodeBinary {
    /// Whether it is Starling 0.2.0 or later, whose nodes accept a cluster's faults.
    ///
    /// Runs `--version`, for at most 60 s.
    ///
    /// - Parameter isInterrupted: whether to kill the process and give up.
    package static func isSupported(_ path: String, isInterrupted: () -> Bool) -> Bool {
        guard let file = tmpfile() else { return false }
        defer { fclose(file) }
        let output = fileno(file)
        guard
            let child = try? ChildProcess(
                [path, "--version"], executable: path, output: output, error: output)
        else { return false }
        let deadline = ContinuousClock.now + .seconds(60)
        while child.termination == nil {
            // The whole process group, because a wrapper script has children.
            if isInterrupted() || ContinuousClock.now > deadline { kill(-child.pid, SIGKILL) }
            Thread.sleep(forTimeInterval: 0.005)
        }
        lseek(output, 0, SEEK_SET)
        let text = (try? FileHandle(fileDescriptor: output).read(upToCount: 256)) ?? Data()
        let version = String(decoding: text, as: UTF8.self).prefix { $0.isNumber || $0 == "." }.split(separator: ".")
            .compactMap { Int($0) }
        return version.count == 3 && !version.lexicographicallyPrecedes([0, 2, 0])
    }
}
