import StarlingDevP2P
import StarlingJSONRPC
import StarlingNodeCore
import StarlingRuntime
import StarlingSansIO

extension JSON {
    /// The result of starling_bandwidth.
    static func bandwidth(_ upload: UploadStatus, _ traffic: Traffic) -> JSON {
        let used = UploadClass.allCases.map { kind in
            let use = upload.used(kind)
            return Member(
                kind.rawValue, ["bytes": .quantity(use.bytes), "messages": .quantity(use.messages)])
        }
        let held = upload.heldBack
        return [
            "limits": .array(upload.limits.map { .uploadLimit($0) }),
            "used": .object(used),
            "heldBack": [
                "relayDelayed": .quantity(held.relayDelayed), "relayDropped": .quantity(held.relayDropped),
                "blocksAnnouncedOnly": .quantity(held.blocksAnnouncedOnly),
                "requestsDelayed": .quantity(held.requestsDelayed),
                "answersLimited": .quantity(held.answersLimited), "answersEmptied": .quantity(held.answersEmptied),
            ],
            "waiting": [
                "messages": .quantity(upload.waitingMessages), "bytes": .quantity(upload.waitingBytes),
                "requests": .quantity(upload.waitingRequests),
            ],
            "bytesSent": .quantity(traffic.bytesSent), "bytesReceived": .quantity(traffic.bytesReceived),
        ]
    }

    private static func uploadLimit(_ limit: UploadLimit) -> JSON {
        [
            "bytes": .quantity(UInt64(limit.bytes)), "seconds": .quantity(UInt64(limit.period.inSeconds)),
            "burst": .quantity(UInt64(limit.burst)),
        ]
    }
}
