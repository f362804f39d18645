extension Scenario {
    /// The time during which a fault is active. The upper bound is infinite if nothing ends the fault.
    package struct Window {
        package let fault: Fault
        package let time: ClosedRange<Double>
    }

    /// The times of all faults, ordered by their start.
    package var windows: [Window] {
        faults.map { fault in
            let end = fault.lasts.map { fault.at + $0 } ?? undone(fault) ?? healAt ?? .infinity
            return Window(fault: fault, time: fault.at...max(fault.at, end))
        }.sorted { $0.time.lowerBound < $1.time.lowerBound }
    }

    /// The time at which a later `heal` or `restart` ends a fault that has no duration of its own.
    private func undone(_ fault: Fault) -> Double? {
        guard fault.kind != .heal, fault.kind != .restart else { return fault.at }
        guard let remedy = fault.kind.remedy, fault.kind != .churn else { return nil }
        return faults.filter { $0.kind == remedy && $0.at > fault.at }.map(\.at).min()
    }

    /// The periods in which peers may have to reconnect: each fault except churn, plus `recovery` seconds after it.
    package func disturbances(recovery: Double) -> [ClosedRange<Double>] {
        windows.filter { $0.fault.kind != .churn }.map { $0.time.lowerBound...$0.time.upperBound + recovery }
    }

    /// The start of the first undisturbed period of `seconds` seconds at or after `moment`; nil if a fault lasts to the
    /// end.
    func quiet(from moment: Double, for seconds: Double, recovery: Double) -> Double? {
        var moment = moment
        for time in disturbances(recovery: recovery) where time.overlaps(moment...moment + seconds) {
            guard time.upperBound < .infinity else { return nil }
            moment = time.upperBound.nextUp
        }
        return moment
    }
}
