import Files
import Foundation

/// A binary that may run the nodes of a cluster.
package enum NodeBinary {
    /// Whether it is a Starling whose nodes accept a cluster's faults. Runs its help command, for at most 10 s.
    package static func takesFaults(_ path: String) -> Bool {
        guard let file = tmpfile() else { return false }
        defer { fclose(file) }
        let output = fileno(file)
        guard
            let child = try? ChildProcess(
                [path, "node", "--help-hidden"], executable: path, output: output, error: output)
        else { return false }
        let deadline = ContinuousClock.now + .seconds(10)
        while child.termination == nil {
            if ContinuousClock.now > deadline { child.send(SIGKILL) }
            Thread.sleep(forTimeInterval: 0.005)
        }
        lseek(output, 0, SEEK_SET)
        let help = (try? FileHandle(fileDescriptor: output).read(upToCount: 1 << 20)) ?? Data()
        return String(decoding: help, as: UTF8.self).contains("--" + FaultReceiver.option)
    }
}
