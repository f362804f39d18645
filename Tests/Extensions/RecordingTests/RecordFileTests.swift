import Foundation
import Testing

@testable import StarlingRecording

@Suite("The file of a record, and those of earlier starts")
final class RecordFileTests {
    private let desk = Desk()

    private func write(_ bodies: [[UInt8]] = [], crashes: Bool = false) throws {
        var file = try RecordingFile(path: desk.path, maxBytes: 1 << 24)
        for body in bodies { #expect(body.withUnsafeBytes { file.append($0) } == nil) }
        let unclosed = try desk.bytes
        [UInt8(9)].withUnsafeBytes { file.end(with: $0) }
        if crashes { try replace(unclosed) }
    }

    private func replace(_ bytes: Data) throws { try bytes.write(to: URL(fileURLWithPath: desk.path)) }

    private func firstBytes() throws -> [UInt8] {
        var (reader, found) = (try EntryReader(path: desk.path), [UInt8]())
        while found.last != 9, var entry = try reader.next() { found.append(try entry.byte()) }
        return found
    }

    private func numbers() throws -> [Int] {
        try FileManager.default.contentsOfDirectory(atPath: desk.folder).compactMap {
            Int($0.dropFirst("record.".count))
        }.sorted()
    }

    @Test func entriesOfAnySizeAreThereAtOnce() throws {
        try write([[1], Array(repeating: 2, count: 3 << 20), Array(repeating: 3, count: 1 << 20), [4]], crashes: true)
        #expect(try firstBytes() == [1, 2, 3, 4])
    }

    @Test func eachChangedByteAndEachCutIsFound() throws {
        try write([Array(10..<117)])
        let whole = try desk.bytes
        #expect(try firstBytes() == [10, 9])
        for index in whole.indices where index != RecordingFormat.closedOffset {
            var changed = whole
            changed[index] ^= 0x80
            for bytes in [changed, whole.prefix(index)] {
                try replace(bytes)
                #expect(throws: RecordingError.self, "byte \(index)") { try self.firstBytes() }
            }
        }
    }

    @Test func aHoleInAClosedRecordIsNoCrash() throws {
        try write([[1], [2]])
        try replace(desk.bytes.prefix(27) + Data(count: 18))
        #expect(throws: RecordingError.damaged(path: desk.path, offset: 27)) { try self.firstBytes() }
    }

    @Test func aCrashOutlivesManyRestarts() throws {
        for start in 1...20 { try write(crashes: start == 7) }
        #expect(try numbers() == [7] + Array(12...19))
    }

    @Test func ofManyCrashesTheFirstAndTheLastStay() throws {
        for _ in 1...20 { try write(crashes: true) }
        #expect(try numbers() == [1, 2, 3, 4, 15, 16, 17, 18, 19])
    }

    @Test func otherFilesAreLeftAlone() throws {
        try replace(Data("a key".utf8))
        #expect(throws: RecordingError.notARecording(path: desk.path)) { try self.write() }
        try FileManager.default.moveItem(atPath: desk.path, toPath: desk.path + ".1")
        for _ in 1...12 { try write() }
        #expect(try String(contentsOfFile: desk.path + ".1", encoding: .utf8) == "a key")
    }

    @Test func twoNodesShareNoRecord() throws {
        var file = try RecordingFile(path: desk.path, maxBytes: 1 << 20)
        #expect(throws: RecordingError.inUse(path: desk.path)) { try self.write() }
        [UInt8(9)].withUnsafeBytes { file.end(with: $0) }
    }
}
