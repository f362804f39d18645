package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingRLP

/// The messages of `st.admit/1` (docs/specs/admission-1.md).
package enum AdmissionMessage: CapabilityMessage, Equatable {
    /// The sender's encoded credential; empty if it has none.
    case credential([UInt8])
    /// The digest of the sender's revocations. It is sent once the sender has admitted the receiver. Zero
    /// means that the sender has no founders, and so wants no revocations.
    case admitted(digest: Hash32)
    /// Encoded revocations.
    case revocations([[UInt8]])

    package static let reservedIDs: UInt8 = 3
    /// The maximum number of revocations in one message.
    static let maxRevocations: Int = 64

    package static func traceName(of id: UInt8) -> String? {
        traceName(of: id, in: ["Credential", "Admitted", "Revocations"])
    }

    /// Credentials stay out of traces.
    package var traceSummary: String? { if case .credential(let bytes) = self { "\(bytes.count) bytes" } else { nil } }

    package var id: UInt8 {
        switch self {
        case .credential: 0
        case .admitted: 1
        case .revocations: 2
        }
    }

    package var uploadClass: UploadClass { .control }

    package func encode(into writer: inout RLPWriter) {
        writer.list { list in
            switch self {
            case .credential(let bytes): list.write(bytes)
            case .admitted(let digest): list.write(digest)
            case .revocations(let all): for bytes in all { list.write(bytes) }
            }
        }
    }

    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard id < Self.reservedIDs else { throw .unknownMessageID(id) }
        self = try WireError.decodeList(payload) { (list) throws(RLPError) in
            if id == 0 { return .credential(Array(try list.readBytes())) }
            if id == 1 { return .admitted(digest: try list.read()) }
            var all: [[UInt8]] = []
            while !list.isAtEnd, all.count < Self.maxRevocations {
                all.append(Array(try list.readBytes(limit: Credential.maxBytes)))
            }
            return .revocations(all)
        }
    }
}
