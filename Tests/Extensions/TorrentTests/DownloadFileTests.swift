import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import Synchronization
import Testing

@testable import StarlingTorrent

/// Counts the bytes read, and drops all changes after `changesLeft`, as if the process had been killed.
private final class WatchedFiles: FileAccess {
    let files: MemoryFiles
    let bytesRead = Mutex(0)
    let changesLeft: Mutex<Int>

    init(_ files: MemoryFiles, changes: Int = .max) {
        self.files = files
        changesLeft = Mutex(changes)
    }

    private func spend() -> Int {
        changesLeft.withLock { left in
            defer { left -= 1 }; return left
        }
    }

    func read(_ path: String, at offset: UInt64, count: Int) -> [UInt8] {
        let bytes = files.read(path, at: offset, count: count)
        bytesRead.withLock { $0 += bytes.count }
        return bytes
    }

    /// The last write is torn.
    func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64) {
        let left = spend()
        if left >= 0 {
            files.write(left > 0 ? bytes : bytes.prefix(bytes.count / 2), to: path, below: root, at: offset)
        }
    }

    func remove(_ path: String, below root: String) { if spend() > 0 { files.remove(path, below: root) } }
    func status(of path: String, below root: String) -> FileStatus { files.status(of: path, below: root) }
    func list(_ directory: String) -> [String] { files.list(directory) }
    func sync(_ path: String) {}
}

/// Records what a power cut after each change would leave: no unsynced resume data, and half of each unsynced write.
private final class VolatileFiles: FileAccess {
    private struct State {
        var unsynced: [(path: String, bytes: ArraySlice<UInt8>, offset: UInt64)] = []
        var durable: [String: [UInt8]] = [:]
        var synced: Set<String> = []
        var cuts: [[String: [UInt8]]] = []
    }

    private let files: MemoryFiles = .init()
    private let state: Mutex<State> = .init(State())

    var cuts: [[String: [UInt8]]] { state.withLock { $0.cuts } }

    private func change(_ body: (inout State) -> Void) {
        state.withLock { state in
            body(&state)
            var left: [String: [UInt8]] = state.durable.filter { path, _ in
                !path.contains(".starling-")
                    || state.synced.isSuperset(of: [
                        "data/.", path.split(separator: "/").dropLast().joined(separator: "/"),
                    ])
            }
            let disk = MemoryFiles(left)
            for (path, bytes, offset) in state.unsynced where !path.contains(".starling-") {
                disk.write(bytes.prefix(bytes.count / 2), to: path, below: "", at: offset)
                left[path] = disk[path]
            }
            state.cuts.append(left)
        }
    }

    func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64) {
        files.write(bytes, to: path, below: root, at: offset)
        change { $0.unsynced.append((root + path, bytes, offset)) }
    }

    func remove(_ path: String, below root: String) {
        files.remove(path, below: root)
        change { $0.durable[root + path] = nil }
    }

    func sync(_ path: String) {
        change { state in
            state.unsynced.removeAll { $0.path == path }
            state.durable[path] = files[path]
            state.synced.insert(path)
        }
    }

    func read(_ path: String, at offset: UInt64, count: Int) -> [UInt8] { files.read(path, at: offset, count: count) }
    func status(of path: String, below root: String) -> FileStatus { files.status(of: path, below: root) }
    func list(_ directory: String) -> [String] { files.list(directory) }
}

@Suite("A download's files")
struct DownloadFileTests {
    @Test(arguments: [("a", 10), ("a", 40_000), ("a", 100_000), ("b", 10), ("b", 500)])
    func anUnrelatedFileIsOverwrittenOnlyOnRequest(name: String, length: Int) throws {
        let sample = try Sample(["a": 100_000, "b": 500, "c": 100_000])
        let own = [UInt8](repeating: 7, count: length)
        let files = MemoryFiles(["data/set/" + name: own])
        for _ in 0..<2 {
            let bench = Bench(sample, sample.request(), files: files)
            bench.serve()
            #expect(
                bench.failure.hasPrefix("\"data/set/\(name)\" exists, and differs") && files["data/set/" + name] == own)
        }
        Bench(sample, sample.request(mode: .overwrite), files: files).serve()
        #expect(sample.isStored(in: files) && files.list("data") == ["set"])
    }

    @Test(arguments: [0, 4]) func aFileThatIsReplacedDuringTheDownloadIsKept(blocks: Int) throws {
        let (sample, files) = (try Sample(bytes: 200_000), MemoryFiles())
        let running = Bench(sample, sample.request(), files: files)
        running.serve(limit: blocks)
        let own = [UInt8](repeating: 7, count: blocks == 0 ? 10 : 200_000)
        files.write(own[...], to: "file", below: "data/", at: 0)
        running.serve()
        for bench in [running, Bench(sample, sample.request(), files: files)] {
            #expect(bench.failure.contains("exists, and differs") && files["data/file"] == own)
        }
    }

    @Test func aFileThatIsDeletedDuringTheDownloadIsNotReportedAsComplete() throws {
        let (sample, files) = (try Sample(bytes: 200_000), MemoryFiles())
        let bench = Bench(sample, sample.request(), files: files)
        bench.serve(limit: 4)
        files.remove("file", below: "data/")
        bench.serve()
        #expect(!bench.isComplete && bench.failure.hasPrefix("\"data/file\""))
        #expect(Bench(sample, sample.request(), files: files).serve() <= 4 && sample.isStored(in: files))
    }

    /// The last byte is beyond the first job of the final check.
    @Test(arguments: [true, false]) func aFileThatChangesDuringTheDownloadIsHashedAgain(isDamaged: Bool) throws {
        let sample = try Sample(["a": 9 << 20, "b": 10], pieceLength: 1 << 20)
        let content = try #require(sample.files["data/set/a"])
        let files = MemoryFiles(["data/set/a": content])
        let bench = Bench(sample, sample.request(), files: files)
        let last = content.count - 1
        files.write([isDamaged ? ~content[last] : content[last]], to: "set/a", below: "data/", at: UInt64(last))
        bench.serve()
        #expect(bench.isComplete != isDamaged && bench.failure.contains("set/a\" was changed") == isDamaged)
    }

    @Test func partialCopiesAreCompleted() throws {
        let sample = try Sample([
            "missing": 50_000, "small": 9, "truncated": 200_000, "zeros": 99_000,
        ])
        var existing = sample.files
        existing["data/set/missing"] = nil
        existing["data/set/truncated"]?.removeLast(100_000)
        existing["data/set/zeros"] = Array(repeating: 0, count: 99_000)
        let files = MemoryFiles(existing)
        #expect(Bench(sample, sample.request(mode: .readOnly), files: files).failure.hasPrefix("only "))
        #expect(files.list("data") == ["set"])
        Bench(sample, sample.request(), files: files).serve()
        #expect(sample.isStored(in: files))
    }

    /// The edit is in a piece of its own, in one that two files share, or in a small file.
    @Test(arguments: [("a", 40_000), ("a", 199_990), ("b", 100)], [true, false])
    func anEditedFileIsOverwrittenOnlyOnRequest(place: (name: String, offset: Int), isZeroed: Bool) throws {
        let sample = try Sample(["a": 200_000, "b": 500, "c": 100_000])
        let path: String = "data/set/" + place.name
        var existing = sample.files
        existing[path]?.replaceSubrange(place.offset..<place.offset + 4, with: isZeroed ? [0, 0, 0, 0] : [1, 2, 3, 4])
        let files = MemoryFiles(existing)
        for _ in 0..<2 {
            let bench = Bench(sample, sample.request(), files: files)
            bench.serve()
            #expect(bench.failure.hasPrefix("\"\(path)\" exists, and differs") && files[path] == existing[path])
        }
        Bench(sample, sample.request(mode: .overwrite), files: files).serve()
        #expect(sample.isStored(in: files))
    }

    @Test func anEditOfAnUnfinishedDownloadIsKept() throws {
        let sample = try Sample(bytes: 200_000)
        let files = MemoryFiles()
        Bench(sample, sample.request(), files: files).serve(limit: 6)
        let offset: Int = try #require(files["data/file"]?.firstIndex { $0 != 0 }) + 512
        files.write([1, 2, 3, 4], to: "file", below: "data/", at: UInt64(offset))
        let bench = Bench(sample, sample.request(), files: files)
        bench.serve()
        #expect(bench.failure.contains("exists, and differs"))
        #expect(files["data/file"]?[offset..<offset + 4] == [1, 2, 3, 4])
    }

    @Test func resumesAfterAPowerCutAtEachChange() throws {
        let sample = try Sample(["a": 100_000, "b": 10, "c": 40_000])
        let volatile = VolatileFiles()
        let first = Bench(sample, sample.request(), files: volatile)
        first.serve(limit: 1)
        first.wait(seconds: 3)
        first.serve()
        #expect(first.isComplete && volatile.cuts.last == sample.files)
        for (index, cut) in volatile.cuts.enumerated() {
            let files = MemoryFiles(cut)
            let bench = Bench(sample, sample.request(), files: files)
            bench.serve()
            #expect(bench.isComplete && sample.isStored(in: files), "after \(index): \(bench.failure)")
        }
    }

    @Test func aPieceThatAPowerFailureHasTornIsCompleted() throws {
        let sample = try Sample(bytes: 200_000)
        let files = MemoryFiles()
        Bench(sample, sample.request(), files: files).serve(limit: 6)
        let piece: Int = try #require(files["data/file"]?.firstIndex { $0 != 0 }) / 32_768
        files.write(ArraySlice(repeating: 0, count: 512), to: "file", below: "data/", at: UInt64(piece * 32_768 + 512))
        Bench(sample, sample.request(), files: files).serve()
        #expect(sample.isStored(in: files))
    }

    @Test(arguments: [true, false]) func aPartialPieceOutlastsAChokeAndAKill(isKilled: Bool) throws {
        let (sample, files) = (try Sample(bytes: 3 << 20, pieceLength: 4 << 20), MemoryFiles())
        var bench = Bench(sample, sample.request(), files: files)
        bench.serve(limit: 100)
        bench.wait(seconds: 100)
        #expect(bench.bufferedBytes == 0 && files["data/file"] == nil)
        if isKilled { bench = Bench(sample, sample.request(), files: files) }
        #expect(bench.serve() == 92 && sample.isStored(in: files) && files.list("data") == ["file"])
    }

    @Test func aDamagedPartialFileBlamesNoPeer() throws {
        let (sample, files) = (try Sample(bytes: 2 << 20, pieceLength: 2 << 20), MemoryFiles())
        Bench(sample, sample.request(), files: files).serve(limit: 64)
        files.write([1, 2, 3], to: ".starling-\(sample.metainfo.infoHash)/0.partial", below: "data/", at: 0)
        let bench = Bench(sample, sample.request(), files: files)
        #expect(bench.serve() == 64 + 128 && bench.banned.isEmpty && sample.isStored(in: files))
    }

    @Test(arguments: [true, false]) func aResumeHashesOnlyChangedFiles(isChanged: Bool) throws {
        let (sample, files) = (try Sample(["a": 1 << 20, "b": 1 << 20], pieceLength: 65_536), MemoryFiles())
        let first = Bench(sample, sample.request(), files: files)
        first.serve(limit: 124)
        first.wait(seconds: 6)
        if isChanged { files.write([1, 2, 3, 4], to: "set/a", below: "data/", at: 65_534) }
        let watched = WatchedFiles(files)
        let bench = Bench(sample, sample.request(mode: isChanged ? .overwrite : .download), files: watched)
        let read = watched.bytesRead.withLock { $0 }
        #expect((isChanged ? 900_000..<1_100_000 : 0..<100).contains(read))
        #expect(bench.serve() <= (isChanged ? 12 : 4) && sample.isStored(in: files))
    }

    @Test func resumesAfterAKillAtEachWrite() throws {
        let sample = try Sample(["a": 70_000, "b": 10, "c": 40_000])
        for changes in 0... {
            let watched = WatchedFiles(MemoryFiles(), changes: changes)
            let killed = Bench(sample, sample.request(), files: watched)
            killed.serve(limit: 1)
            killed.wait(seconds: 3)
            killed.serve(limit: 20)
            let bench = Bench(sample, sample.request(), files: watched.files)
            bench.serve()
            #expect(bench.isComplete && sample.isStored(in: watched.files), "after \(changes): \(bench.failure)")
            #expect(watched.files.list("data") == ["set"])
            if watched.changesLeft.withLock({ $0 > 0 }) { break }
        }
    }

    @Test func onlySelectedFilesAreWritten() throws {
        let sample = try Sample(["a": 100_000, "b": 100_000, "c": 100_000, "empty": 0])
        let files = MemoryFiles(["data/set/a": [7]])
        #expect(Bench(sample, sample.request(selection: ["b"]), files: files).serve() == 8)
        #expect(files.list("data/set") == ["a", "b"] && files["data/set/a"] == [7])
        #expect(files["data/set/b"] == sample.files["data/set/b"])
        // After a restart, it still has and serves the pieces that it shares with unselected files.
        let bench = Bench(sample, sample.request(selection: ["b"]), files: files)
        let shared = BlockRange(piece: 3, offset: 0, length: 16_384)
        #expect(bench.isComplete && bench.read(bench.join(.interested, .request(shared))).contains(bench.block(shared)))
        files.remove("set/a", below: "data/")
        bench.client.handle(command: sample.request(), &bench.context)
        #expect(bench.serve() == 15 && sample.isStored(in: files) && files.list("data") == ["set"])
    }

    @Test func patternsMatchNamesPathsAndDirectories() throws {
        let metainfo = try Sample(["[x]": 1, "d/e-01.era": 1, "d/e-02.era": 1, "d/f/e-13.era": 1, "g": 1]).metainfo
        let cases: [String: [Int]] = [
            "g": [4], "set/g": [4], "./d/": [1, 2, 3], "d/*.era": [1, 2], "*.era": [1, 2, 3], "e-?[2-3]*": [2, 3],
            "e-[!0]*": [3], "[x]": [0], "*e*a": [1, 2, 3],
        ]
        for (pattern, files) in cases { #expect(try metainfo.select([pattern]) == files, "\(pattern)") }
        for pattern in ["", "e-01", "g/h", "["] {
            #expect(throws: MetainfoError.self) { try metainfo.select(["g", pattern]) }
        }
    }

    @Test func aTorrentFileMayEndWithALineBreak() throws {
        let metainfo = try Sample(bytes: 1).metainfo
        #expect(try Metainfo(metainfo.encoded + [13, 10]) == metainfo)
        #expect(throws: MetainfoError.self) { try Metainfo(info: metainfo.info + [10]) }
    }
}
