import StarlingBlocks
import StarlingEngines
import StarlingKeyValue
import StarlingSansIO
import StarlingStorage

/// Finds edits of the genesis file under which the stored blocks may be invalid.
struct SettingsCheck {
    /// The allowed new values, by setting. Changing a setting to such a value only relaxes a rule.
    private static let relaxations: [String: String] = [
        "zeroBaseFee": "true", "fixedBaseFee": "true", "clique.createemptyblocks": "true",
    ]

    let store: ChainStore
    let head: UInt64
    let rules: any ConsensusRules
    let settings: StoredSettings

    /// Returns an error message for the first conflict; nil if there is none.
    ///
    /// - Parameter stored: the settings that the chain was built with; nil if they are unknown. Then only the head and the
    ///   blocks with new validators are checked.
    func conflict(with stored: StoredSettings?) throws(StorageError) -> String? {
        guard head > 0, stored != settings else { return nil }
        guard let stored else {
            if let conflict = try missedTransition() { return conflict }
            return try earlyBlock(in: head..<head + 1)
        }
        let keys = Set(stored.values.keys).union(settings.values.keys).filter { $0.block <= head }.sorted()
        for key in keys where key.name != StoredSettings.periodName {
            let old = stored.values[key]
            let new = settings.values[key]
            guard old != new, new == nil || new != Self.relaxations[key.name] else { continue }
            guard key.block == 0 else { return validatorConflict(at: key.block) }
            let wanted = new.map { "\(key.name) \($0)" } ?? "no \(key.name)"
            let was = old.map { "with \(key.name) \($0)" } ?? "without it"
            return "the genesis has \(wanted), but the chain in the datadir was built \(was), and is already at block "
                + "\(head): restore the setting, or use another --datadir"
        }
        // A longer period is checked against the timestamps, so that a file can be corrected to the actual period.
        let starts = keys.map { max(1, $0.block) }
        for (start, end) in zip(starts, starts.dropFirst() + [head + 1])
        where settings.period(at: start) > stored.period(at: start) {
            if let conflict = try earlyBlock(in: start..<end) { return conflict }
        }
        return nil
    }

    /// Returns an error message if a block came sooner after its parent than the period allows.
    ///
    /// - Parameter numbers: blocks with the same period.
    private func earlyBlock(in numbers: Range<UInt64>) throws(StorageError) -> String? {
        let period = settings.period(at: numbers.lowerBound)
        guard period > 0 else { return nil }
        for number in numbers.reversed() {
            let header = try store.canonicalHeader(number)
            let parent = try store.canonicalHeader(number - 1)
            let interval = header.timestamp - min(header.timestamp, parent.timestamp)
            guard interval < period else { continue }
            return
                "the genesis has a block period (blockperiodseconds) of \(period) s, but block \(number) in the datadir "
                + "came \(interval) s after its parent, so new nodes couldn't sync: restore the period, and schedule the "
                + "change in config.transitions for a block after \(head)"
        }
        return nil
    }

    /// Returns an error message if a stored block is invalid under the validator transition scheduled for it.
    private func missedTransition() throws(StorageError) -> String? {
        for key in settings.values.keys.sorted() where key.name == "validators" && key.block <= head {
            guard let header = try store.header(number: key.block), let parent = try store.head(header.parentHash)
            else { continue }
            do throws(ConsensusError) {
                try rules.verify(header, parent: parent, chain: store, now: Instant(unixSeconds: header.timestamp))
            } catch {
                if case .storage(let error) = error { throw error }
                return validatorConflict(at: key.block)
            }
        }
        return nil
    }

    private func validatorConflict(at block: UInt64) -> String {
        "the validators in config.transitions for block \(block) aren't those that the chain in the datadir was built with, "
            + "and it is already at block \(head): keep past transitions, and schedule a new one for block \(head + 1) or later"
    }
}
