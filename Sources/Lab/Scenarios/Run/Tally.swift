/// The counters of a run.
struct Tally {
    struct Ban: Hashable {
        let by: Int
        let of: Int
        let at: Double
    }

    var bans: [Ban] = []
    /// When nodes crashed, left or came back; ascending.
    private(set) var disruptions: [Double] = []
    var deepestReorganization = 0
    var offences: [String: Int] = [:]
    var addressCheck = AddressCheck()
    var messages: UInt64 = 0
    var failures: [String] = []
    /// The first failure of an external consensus plugin. It ends the run, whose results would say nothing about the protocol.
    var pluginFailure: String?
    /// The bytes sent in the busiest second of any honest node.
    var peakBytesPerSecond = 0.0

    mutating func disrupted(at moment: Double) {
        if disruptions.last != moment { disruptions.append(moment) }
    }
}
