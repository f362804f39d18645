import StarlingKeyValue
import StarlingSansIO
import Testing

/// What every store does.
@Suite struct KeyValueStoreTests {
    @Test(arguments: StoreKind.allCases) func valuesComeBack(kind: StoreKind) throws {
        try kind.with { store in
            #expect(try store.get([1], in: .texts) == nil)
            let big = [UInt8](repeating: 7, count: 1_000_000)
            try store.put([([1], [10]), ([2], []), ([], [3]), ([0xff, 0], big)])
            #expect(try store.get([1], in: .texts) == [10])
            #expect(try store.get([2], in: .texts) == [])
            #expect(try store.get([], in: .texts) == [3])
            #expect(try store.get([0xff, 0], in: .texts) == big)
            try store.put([([1], [11])])
            #expect(try store.get([1], in: .texts) == [11])
        }
    }

    @Test(arguments: StoreKind.allCases) func scansInPlaceGiveTheSameEntries(kind: StoreKind) throws {
        try kind.with { store in
            try store.put([([1], [10]), ([2], []), ([3, 0], [30, 31]), ([4], [40])])
            let snapshot = try store.snapshot()
            try store.put([([2], [20])])
            func entries(_ reader: any KeyValueReader, limit: Int = .max, wanted: Int = .max) throws -> [[UInt8]] {
                var found: [[UInt8]] = []
                try reader.scanInPlace(.texts, from: [1, 0], limit: limit) { key, value in
                    found += [Array(key), Array(value)]
                    return found.count / 2 < wanted
                }
                return found
            }
            #expect(try entries(store) == [[2], [20], [3, 0], [30, 31], [4], [40]])
            #expect(try entries(snapshot, limit: 2) == [[2], [], [3, 0], [30, 31]])
            #expect(try entries(store, wanted: 1) == [[2], [20]])
            #expect(try entries(store, limit: 0).isEmpty)
        }
    }

    @Test(arguments: StoreKind.allCases) func scanEndsAfterThePrefix(kind: StoreKind) throws {
        try kind.with { store in
            let keys: [[UInt8]] = [
                [1], [1, 0], [1, 254, 7], [1, 255], [1, 255, 255, 3], [2], [2, 0], [255], [255, 255, 1],
            ]
            try store.put(keys.map { ($0, [9]) })
            for reader in [store, try store.snapshot()] as [any KeyValueReader] {
                for prefix in [[], [0], [1], [1, 254], [1, 255], [1, 255, 255], [2], [255], [255, 255]] as [[UInt8]] {
                    for start in [prefix, prefix + [0], prefix + [255]] {
                        var found: [[UInt8]] = []
                        try reader.scanInPlace(.texts, from: start, within: prefix, limit: 4) { key, _ in
                            found.append(Array(key))
                            return true
                        }
                        let expected = keys.filter { $0.starts(with: prefix) && !$0.lexicographicallyPrecedes(start) }
                        #expect(found == Array(expected.prefix(4)), "from \(start) within \(prefix)")
                    }
                }
            }
        }
    }

    @Test(arguments: StoreKind.allCases) func tablesAreApart(kind: StoreKind) throws {
        try kind.with { store in
            for (index, column) in Column.all.enumerated() { try store.put([([1], [UInt8(index)])], in: column) }
            for (index, column) in Column.all.enumerated() {
                #expect(try store.get([1], in: column) == [UInt8(index)])
                #expect(try store.keys(column) == [[1]])
            }
            var batch = WriteBatch()
            batch.delete(.hashes, [1])
            try store.write(batch, durable: true)
            #expect(try store.get([1], in: .hashes) == nil)
            #expect(try store.get([1], in: .numbers) != nil)
        }
    }

    @Test(arguments: StoreKind.allCases) func changesOfABatchHaveTheirOrder(kind: StoreKind) throws {
        try kind.with { store in
            var batch = WriteBatch()
            batch.put(.texts, [1], [1])
            batch.delete(.texts, [1])
            batch.delete(.texts, [2])
            batch.put(.texts, [2], [2])
            batch.put(.texts, [2], [3])
            batch.delete(.texts, [9])
            #expect(batch.byteCount == 9)
            try store.write(batch, durable: false)
            #expect(try store.get([1], in: .texts) == nil)
            #expect(try store.get([2], in: .texts) == [3])
            #expect(try store.keys() == [[2]])
        }
    }

    @Test(arguments: StoreKind.allCases) func tablesReturnToASnapshot(kind: StoreKind) throws {
        try kind.with { store in
            try store.put([([1], [1]), ([2], [2]), ([3], [3])])
            try store.put([([1], [1])], in: .numbers)
            let snapshot = try store.snapshot()
            var batch = WriteBatch()
            batch.delete(.texts, [1])
            batch.put(.texts, [2], [9])
            batch.put(.texts, [4], [4])
            batch.put(.numbers, [1], [9])
            try store.write(batch, durable: false)
            for _ in 0..<2 {
                try store.restore([.texts], from: snapshot)
                #expect(try store.keys() == [[1], [2], [3]])
                #expect(try store.get([2], in: .texts) == [2])
                #expect(try store.get([1], in: .numbers) == [9])
                // What comes later doesn't change the snapshot.
                try store.put([([2], [8]), ([5], [5])])
            }
        }
    }

    @Test(arguments: StoreKind.allCases) func scansFromAnywhere(kind: StoreKind) throws {
        try kind.with { store in
            #expect(try store.keys() == [])
            let keys: [[UInt8]] = [[1], [1, 0], [1, 1], [2], [5, 5], [0xff], [0xff, 0xff]]
            try store.put(keys.reversed().map { ($0, $0) })
            #expect(try store.keys() == keys)
            #expect(try store.keys(reverse: true) == keys.reversed())
            #expect(try store.keys(limit: 2) == [[1], [1, 0]])
            #expect(try store.keys(limit: 0) == [])
            #expect(try store.keys(from: [1, 1]) == Array(keys[2...]))
            #expect(try store.keys(from: [3]) == Array(keys[4...]))
            #expect(try store.keys(from: [0xff, 0xff, 0]) == [])
            #expect(try store.keys(from: [1, 1], reverse: true) == keys[...2].reversed())
            #expect(try store.keys(from: [3], reverse: true, limit: 2) == [[2], [1, 1]])
            #expect(try store.keys(from: [0], reverse: true) == [])
            #expect(try store.keys(from: []) == keys)
        }
    }

    @Test(arguments: StoreKind.allCases) func aScanSeesTheTableAsItWas(kind: StoreKind) throws {
        try kind.with { store in
            try store.put((0..<10).map { ([$0], [$0]) })
            var seen: [UInt8] = []
            try store.scan(.texts, from: [2]) { key, value in
                seen.append(value[0])
                // The body may use the store.
                let written = (try? store.put([([key[0] + 1], [0xee]), ([99], [99])])) != nil
                return written && seen.count < 5
            }
            #expect(seen == [2, 3, 4, 5, 6])
            #expect(try store.get([6], in: .texts) == [0xee])
        }
    }

    @Test(arguments: StoreKind.allCases, [1, 2, 3] as [UInt64])
    func agreesWithADictionary(kind: StoreKind, seed: UInt64) throws {
        try kind.with { store in
            var random = NodeRandom(seed: seed)
            var model: [[UInt8]: [UInt8]] = [:]
            for round in 0..<60 {
                var batch = WriteBatch()
                for _ in 0..<60 {
                    // Rising keys now and then, as numbers of blocks are.
                    let key = round % 3 == 0 ? [0xf0, UInt8(round), UInt8(batch.changes.count)] : random.bytes(2)
                    if Int.random(in: 0..<4, using: &random) == 0 {
                        batch.delete(.numbers, key)
                        model[key] = nil
                    } else {
                        let value = random.bytes(3)
                        batch.put(.numbers, key, value)
                        model[key] = value
                    }
                }
                try store.write(batch, durable: false)
            }
            let sorted = model.sorted { $0.key.lexicographicallyPrecedes($1.key) }
            #expect(try store.keys(.numbers) == sorted.map(\.key))
            #expect(try store.keys(.numbers, reverse: true) == sorted.reversed().map(\.key))
            for (key, value) in sorted { #expect(try store.get(key, in: .numbers) == value) }
            let start = random.bytes(2)
            #expect(
                try store.keys(.numbers, from: start, limit: 50)
                    == Array(sorted.map(\.key).filter { !$0.lexicographicallyPrecedes(start) }.prefix(50)))
            #expect(
                try store.keys(.numbers, from: start, reverse: true, limit: 50)
                    == Array(sorted.map(\.key).filter { !start.lexicographicallyPrecedes($0) }.reversed().prefix(50)))
        }
    }

    @Test(arguments: StoreKind.allCases) func rangesAreRemoved(kind: StoreKind) throws {
        try kind.with { store in
            let keys: [[UInt8]] = [[1], [1, 0], [2], [2, 5], [3], [0xff, 0xff, 1]]
            func left(_ change: (inout WriteBatch) -> Void) throws -> [[UInt8]] {
                try store.put(keys.map { ($0, [0]) })
                var batch = WriteBatch()
                change(&batch)
                try store.write(batch, durable: false)
                return try store.keys()
            }
            #expect(
                try left { $0.delete(.texts, from: [1, 0], to: [2, 5]) } == [[1], [2, 5], [3], [0xff, 0xff, 1]])
            #expect(try left { $0.delete(.texts, from: [9], to: [10]) } == keys)
            #expect(try left { $0.delete(.texts, from: [3], to: nil) } == Array(keys[..<4]))
            // What the batch adds after it stays.
            let rest = try left {
                $0.put(.texts, [2, 2], [])
                $0.delete(.texts, from: [], to: nil)
                $0.put(.texts, [2], [])
            }
            #expect(rest == [[2]])
        }
    }

    @Test(arguments: StoreKind.allCases) func aSnapshotStaysAsItWas(kind: StoreKind) throws {
        try kind.with { store in
            try store.put([([1], [1]), ([2], [2])])
            let snapshot = try store.snapshot()
            try store.put([([1], [9]), ([3], [3])])
            var batch = WriteBatch()
            batch.delete(.texts, [2])
            try store.write(batch, durable: false)
            #expect(try snapshot.get([1], in: .texts) == [1] && snapshot.get([3], in: .texts) == nil)
            var seen: [[UInt8]] = []
            try snapshot.scan(.texts) { key, value in
                seen.append(key + value)
                return true
            }
            #expect(seen == [[1, 1], [2, 2]])
            #expect(try store.keys() == [[1], [3]])
        }
    }

    @Test(arguments: StoreKind.allCases) func sortedEntriesAreLoaded(kind: StoreKind) throws {
        try kind.with { store in
            try store.put([([5], [5]), ([200], [7])])
            for round in 0..<2 as Range<UInt8> {
                let loader = try store.loader(for: .texts)
                for key in 1...100 as ClosedRange<UInt8> { try loader.add([key], [round]) }
                #expect(try store.get([5], in: .texts) == [round == 0 ? 5 : 0])
                try loader.finish()
                #expect(try store.keys().count == 101)
                #expect(try store.get([5], in: .texts) == [round] && store.get([200], in: .texts) == [7])
            }
            try store.loader(for: .texts).finish()
            // One that isn't finished adds nothing.
            let loader = try store.loader(for: .hashes)
            try loader.add([2], [1])
            #expect(throws: StorageError.self, "not in order") { try loader.add([1], [1]) }
            #expect(try store.keys(.hashes).isEmpty)
        }
    }

    @Test func memoryStoreCounts() {
        let store = MemoryStore()
        var batch = WriteBatch()
        for index in 0..<1000 { batch.put(.texts, [UInt8(index >> 8), UInt8(index & 255)], [1]) }
        batch.delete(.texts, [0, 5])
        batch.delete(.texts, [0, 5])
        store.write(batch, durable: false)
        #expect(store.count(.texts) == 999)
        #expect(store.count(.hashes) == 0)
    }
}
