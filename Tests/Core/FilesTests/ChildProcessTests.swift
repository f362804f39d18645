import Foundation
import StarlingFiles
import Testing

@Suite("Child processes")
struct ChildProcessTests {
    @Test func reportsTheExitStatusOrTheSignal() throws {
        #expect(try ChildProcess(["sh", "-c", "exit 3"]).wait() == .exit(3))
        let sleeper = try ChildProcess(["sleep", "60"])
        #expect(sleeper.termination == nil)
        sleeper.send(SIGTERM)
        #expect(sleeper.wait() == .signal(SIGTERM))
        #expect(sleeper.wait() == .signal(SIGTERM) && sleeper.termination == .signal(SIGTERM))
    }

    @Test func searchesThePathOnlyWithoutAnExecutable() {
        for (name, executable) in [("sh", "sh"), ("no-such-program", nil)] {
            let error = #expect(throws: ChildProcess.SpawnError.self) {
                try ChildProcess([name], executable: executable)
            }
            #expect(error?.code == ENOENT)
        }
    }

    @Test func passesTheEnvironmentAndTheOutput() throws {
        let pipe = Pipe()
        let child = try ChildProcess(
            ["env"], output: pipe.fileHandleForWriting.fileDescriptor, environment: [Array("A=b".utf8)])
        try pipe.fileHandleForWriting.close()
        #expect(try pipe.fileHandleForReading.readToEnd() == Data("A=b\n".utf8))
        #expect(child.wait() == .exit(0))
    }

    @Test func inheritsNoOtherDescriptor() throws {
        let descriptor = fcntl(STDERR_FILENO, F_DUPFD, 100)
        defer { close(descriptor) }
        #expect(try ChildProcess(["test", "-e", "/dev/fd/\(descriptor)"]).wait() == .exit(1))
    }

    @Test(arguments: [false, true])
    func hasItsOwnProcessGroup(startsSession: Bool) throws {
        let child = try ChildProcess(["sleep", "60"], startsSession: startsSession)
        #expect(getpgid(child.pid) == child.pid)
        #expect((getsid(child.pid) == child.pid) == startsSession)
        child.send(SIGKILL)
        child.wait()
    }
}
