import StarlingDevP2P
import StarlingRuntime

extension ExpositionText {
    /// Adds the metrics of each message type. Only the node's own capabilities define the labels, so peers can't add any.
    mutating func add(_ messages: [MessageTotals]) {
        func labels(_ totals: MessageTotals) -> [(name: String, value: String)] {
            [("capability", totals.kind.capability.description), ("message", totals.kind.name)]
        }
        func samples(_ received: (MessageTotals) -> UInt64, _ sent: (MessageTotals) -> UInt64) -> [MetricFamily.Sample]
        {
            messages.flatMap { totals -> [MetricFamily.Sample] in
                [
                    .init(received(totals), labels(totals) + [("direction", "in")]),
                    .init(sent(totals), labels(totals) + [("direction", "out")]),
                ]
            }
        }
        add(.counter, "starling_messages_total", "Messages by type and direction.", samples(\.received, \.sent))
        add(
            .counter, "starling_message_bytes_total", "Uncompressed payload bytes by message type and direction.",
            samples(\.receivedBytes, \.sentBytes))
        add(
            .counter, "starling_message_handling_seconds_total",
            "Time that the node's event loop spent on received messages, by type.",
            messages.map { .init(Double($0.handlingNanoseconds) / 1e9, labels($0)) })
    }
}
