import StarlingPrimitives

/// The order among peers that have proved equally much: older connections come first, so a new key gains nothing.
struct Seniority: Comparable, Sendable {
    fileprivate let place: Int
    fileprivate let arrival: Int

    static func < (left: Self, right: Self) -> Bool { (left.place, left.arrival) < (right.place, right.arrival) }
}

/// Assigns `Seniority`. A connection goes one place back for each second that its subnet's peers have wasted. That is no offence.
struct SeniorityList: Sendable {
    /// It limits what faulty peers can do to an honest one in their subnet.
    private static let maxWaste: Duration = .seconds(16)
    private static let maxSubnets: Int = 1_024

    private var arrivals: Int = 0
    private var waste: [Subnet: Duration] = [:]

    mutating func next(for ip: IPAddress) -> Seniority {
        arrivals += 1
        return Seniority(place: arrivals + Int((waste[Subnet(ip)] ?? .zero) / .seconds(1)), arrival: arrivals)
    }

    /// Records the time for which a peer has held work without delivering it.
    mutating func wasted(_ time: Duration, by ip: IPAddress) {
        if waste.count >= Self.maxSubnets { waste = [:] }
        waste[Subnet(ip)] = min(Self.maxWaste, waste[Subnet(ip), default: .zero] + time)
    }

    /// Records valid data, which halves the subnet's waste.
    mutating func delivered(by ip: IPAddress) {
        if !waste.isEmpty { waste[Subnet(ip)] = waste[Subnet(ip)].flatMap { $0 < .seconds(1) ? nil : $0 / 2 } }
    }
}
