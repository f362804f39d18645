import Foundation
import StarlingKeyValue
import StarlingRocksStore
import StarlingSansIO
import StarlingTestIO
import Testing

@Suite("Scans of a table with a damaged file")
struct DamagedScanTests {
    private static func key(_ number: Int) -> [UInt8] { [UInt8(number / 100), UInt8(number % 100)] }

    /// Writes six adjacent files of the last level, and a file above them that overlaps all.
    private static func write(to path: String) throws -> [[UInt8]] {
        let store = try RocksStore.open(path: path)
        defer { store.close() }
        var keys = Set<Int>()
        for numbers in (0..<6).map({ stride(from: 150 * $0, to: 150 * $0 + 150, by: 2) }) + [
            stride(from: 1, to: 900, by: 50)
        ] {
            let loader = try store.loader(for: .numbers)
            for number in numbers { try loader.add(key(number)[...], [UInt8](repeating: 7, count: 200)[...]) }
            try loader.finish()
            keys.formUnion(numbers)
        }
        return keys.sorted().map(key)
    }

    @Test func aScanIsCompleteOrFails() throws {
        let folder = TemporaryDirectory()
        let path = folder.path + "/chain"
        let keys = try Self.write(to: path)
        let files = try FileManager.default.contentsOfDirectory(atPath: path).filter { $0.hasSuffix(".sst") }.sorted()
            .map { URL(fileURLWithPath: "\(path)/\($0)") }
        var random = NodeRandom(seed: 1)
        var complete = 0
        var failed = 0
        for file in files {
            let intact = try Data(contentsOf: file)
            // The first data block, a middle one and the last one.
            for offset in [10, 7_000, 15_400] where offset < intact.count {
                var damaged = intact
                damaged[offset] ^= 1
                try damaged.write(to: file)
                guard let store = try? RocksStore.openForReading(path: path, columns: Column.all) else { continue }
                for _ in 0..<30 {
                    let start = Int.random(in: 0..<8, using: &random) == 0 ? nil : keys.randomElement(using: &random)
                    let reverse = Bool.random(using: &random)
                    let limit = Int.random(in: 1...500, using: &random)
                    let expected = (reverse ? keys.reversed() : keys).drop { start != nil && $0 != start }.prefix(limit)
                    var found: [[UInt8]] = []
                    let isComplete =
                        (try? store.scan(.numbers, from: start, reverse: reverse, limit: limit) { key, _ in
                            found.append(key)
                            return true
                        }) != nil
                    let isRight = isComplete ? expected.elementsEqual(found) : expected.starts(with: found)
                    #expect(isRight, "\(file.lastPathComponent) at \(offset)")
                    if isComplete { complete += 1 } else { failed += 1 }
                }
                store.close()
            }
            try intact.write(to: file)
        }
        #expect(complete > 50)
        #expect(failed > 50)
    }
}
