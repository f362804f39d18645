import StarlingDevP2P
import StarlingJSONRPC
import StarlingNodeCore
import StarlingRuntime

extension JSON {
    /// One element of starling_capabilities.
    static func capability(_ status: CapabilityStatus, _ messages: [MessageTotals]) -> JSON {
        let metrics = status.metrics
        return [
            "name": .string(status.name.description), "peers": .quantity(status.peerCount),
            "messagesReceived": .quantity(metrics.messagesReceived), "bytesReceived": .quantity(metrics.bytesReceived),
            "messagesSent": .quantity(metrics.messagesSent), "bytesSent": .quantity(metrics.bytesSent),
            "malformed": .quantity(metrics.malformed),
            "messages": .array(messages.filter { $0.kind.capability == status.name }.map(totals)),
        ]
    }

    private static func totals(_ totals: MessageTotals) -> JSON {
        [
            "name": .string(totals.kind.name), "messagesReceived": .quantity(totals.received),
            "bytesReceived": .quantity(totals.receivedBytes), "messagesSent": .quantity(totals.sent),
            "bytesSent": .quantity(totals.sentBytes), "handlingMs": .double(Double(totals.handlingNanoseconds) / 1e6),
        ]
    }
}
