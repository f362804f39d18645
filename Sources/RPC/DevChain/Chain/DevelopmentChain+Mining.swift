import StarlingBlocks
import StarlingEngines
import StarlingEthNode
package import StarlingExecution
import StarlingJSONRPC
import StarlingLibC
import StarlingStorage

private enum MiningLimits {
    /// The maximum number of blocks per request. Each takes about 3 KB of memory or disk.
    static let maxBlocks: UInt64 = 1_000_000
    /// The allowed lengths of an `EmptyBlockRun`. Fewer blocks are mined one by one. More are split into several runs,
    /// which bounds the state held in memory.
    static let runLengths: ClosedRange<UInt64> = 16...512

    static func check(_ count: UInt64) throws(RPCError) {
        guard count <= maxBlocks else {
            throw .failed("\(count) blocks exceed the limit of \(maxBlocks) for one call")
        }
    }
}

// Automine, interval mining, and mining on request.
extension DevelopmentChain {
    /// Changes when blocks are mined. Turning automine on mines the transactions that are waiting.
    package func setMining(_ change: @Sendable (inout Mining) -> Void) async {
        await lock()
        defer { unlock() }
        let former: Duration? = mining.interval
        change(&mining)
        do throws(RPCError) { try await automine() } catch { log?.write("automine failed: \(error.message)") }
        guard mining.interval != former else { return }
        ticking?.cancel()
        ticking = mining.interval.map { interval in
            Task { [weak self] in
                while (try? await Task.sleep(for: interval)) != nil, let self { await self.tick() }
            }
        }
    }

    package func setLogging(_ flag: Bool) { log?.isEnabled = flag }

    package nonisolated func report(_ console: ConsoleCalls) {
        if let log, log.isEnabled { log.write(console) }
    }

    private func tick() async {
        guard reorganizing == nil else { return }
        do throws(RPCError) {
            try await mine()
        } catch {
            if error != .stopping { log?.write("interval mining failed: \(error.message)") }
        }
    }

    /// With automine on, mines blocks until no executable transaction is left. The caller holds the lock.
    ///
    /// - Returns: the transactions that remain because they can't be executed.
    @discardableResult
    func automine() async throws(RPCError) -> [SkippedTransaction] {
        while mining.isInstant, reorganizing == nil {
            let candidates: [RecoveredTransaction] = try await node.candidates()
            guard !candidates.isEmpty else { break }
            let result: DevelopmentResult = try await mineBlock(candidates, allowsEmpty: false)
            if result.mined.isEmpty { return result.skipped }
        }
        return []
    }

    /// Mines `count` blocks with the pool's transactions. The blocks may be empty.
    ///
    /// - Parameters:
    ///   - interval: the seconds from each of these blocks to the next; nil or 0 to follow the clock.
    ///   - timestamp: the first block's timestamp; nil to follow the clock.
    ///   - delaysFirst: whether the time also advances by `interval` before the first block, as in anvil.
    func mine(
        _ count: UInt64 = 1, interval: UInt64? = nil, at timestamp: UInt64? = nil, delaysFirst: Bool = false
    ) async throws(RPCError) {
        try MiningLimits.check(count)
        await lock()
        defer { unlock() }
        guard count > 0 else { return }
        let chosen: UInt64? = interval == 0 ? nil : interval
        let step: UInt64 = chosen ?? settings.clock.interval ?? 1
        var clock: DevelopmentClock = settings.clock
        if let timestamp { try clock.choose(timestamp, after: head.timestamp) }
        if delaysFirst, let chosen { try clock.advance(by: chosen, after: head.timestamp, now: Self.now) }
        try clock.checkRun(of: count, step: step, after: head.timestamp, now: Self.now)
        settings.clock = clock
        let (first, last): (UInt64, UInt64) = (head.number + 1, head.number + count)
        while head.number < last {
            guard !Task.isCancelled else { throw .stopping }
            let length: UInt64 = min(last - head.number, MiningLimits.runLengths.upperBound)
            if head.number >= first, MiningLimits.runLengths.contains(length),
                config.keepsFork(after: head, for: length, interval: step),
                try await node.staysEmpty(after: head.header, nextBaseFee: nextBlock.baseFee)
            {
                try await apply(.mineEmpty(count: length, interval: step))
                settings.clock.passed(head.timestamp, isChosen: chosen != nil, now: Self.now)
                continue
            }
            if head.number >= first, let chosen {
                try settings.clock.choose(head.timestamp + chosen, after: head.timestamp)
            }
            try await mineBlock(try await node.candidates(), allowsEmpty: true)
        }
        // Each worker thread would keep the memory of its largest run.
        if count >= MiningLimits.runLengths.upperBound { releaseFreeMemory() }
        try await automine()
    }

    @discardableResult
    private func mineBlock(
        _ candidates: [RecoveredTransaction], allowsEmpty: Bool
    ) async throws(RPCError) -> DevelopmentResult {
        var plan: MiningPlan = settings.plan(after: head, now: Self.now)
        try DevelopmentClock.check(plan.timestamp)
        let log: TransactionLog? = log?.isEnabled == true ? log : nil
        (plan.transactions, plan.allowsEmptyBlock, plan.isLogged) = (candidates, allowsEmpty, log != nil)
        let result: DevelopmentResult = try await apply(.mine(plan))
        guard allowsEmpty || !result.mined.isEmpty else { return result }
        log?.write(result.mined, inBlock: head.number)
        settings.mined(head, now: Self.now)
        try await updatePool()
        return result
    }
}

extension DevelopmentClock {
    /// Throws if the last of `count` blocks, `step` seconds apart, would be later than `latest`.
    fileprivate func checkRun(of count: UInt64, step: UInt64, after parent: UInt64, now: Int64) throws(RPCError) {
        // Capping `step` prevents an overflow. The cap is high enough for an excessive span to fail the check below.
        let span: UInt64 = min(step, 2 * Self.latest / max(1, count - 1)) * (count - 1)
        try Self.check(timestamp(after: parent, now: now) + span)
    }
}

extension TransactionLog {
    fileprivate func write(_ transactions: [IncludedTransaction], inBlock number: UInt64) {
        for mined in transactions {
            write(Self.line(for: mined, inBlock: number))
            write(mined.console)
        }
    }
}

extension ChainConfig {
    fileprivate func keepsFork(after head: ChainHead, for count: UInt64, interval: UInt64) -> Bool {
        let end = head.timestamp + count * interval
        return missingRules(at: end) == nil
            && fork(number: head.number + count, time: end) == fork(number: head.number, time: head.timestamp)
    }
}
