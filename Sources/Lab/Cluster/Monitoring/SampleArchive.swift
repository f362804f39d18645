import StarlingJSONRPC
import Synchronization

/// Keeps each node's `starling_history` for the dashboard's charts, because a node loses its samples when it restarts.
final class SampleArchive: Sendable {
    private struct Sample {
        let milliseconds: Double
        /// The encoded JSON object.
        let text: [UInt8]
    }

    /// The time between a node's samples.
    static let interval: Duration = .seconds(10)
    /// One hour, the longest time span of a chart.
    static let capacity: Int = 360

    private let samples: Mutex<[String: [Sample]]> = Mutex([:])

    /// Requests a node's newest samples. They overlap those of the previous request, which may have been late.
    func collect(from client: RPCClient, as name: String) async {
        add((try? await client.call("starling_history", ["0x3"]))?.json.array ?? [], of: name)
    }

    /// Adds samples, the oldest first.
    ///
    /// They replace stored samples from the same or a later time, so times ascend even if the node's clock was set
    /// back.
    func add(_ objects: [JSON], of name: String) {
        let fresh: [Sample] = objects.compactMap { object in
            guard case .number(let time)? = object["timeMs"] else { return nil }
            return Double(time).map { Sample(milliseconds: $0, text: object.encoded) }
        }
        guard let first = fresh.first else { return }
        samples.withLock { samples in
            let earlier = samples[name, default: []].filter { $0.milliseconds < first.milliseconds }
            samples[name] = (earlier + fresh).suffix(Self.capacity)
        }
    }

    /// A node's samples as a JSON array, the oldest first.
    func json(of name: String) -> [UInt8] {
        let objects: [[UInt8]] = samples.withLock { $0[name, default: []].map(\.text) }
        return [UInt8(ascii: "[")] + Array(objects.joined(separator: [UInt8(ascii: ",")])) + [UInt8(ascii: "]")]
    }
}
