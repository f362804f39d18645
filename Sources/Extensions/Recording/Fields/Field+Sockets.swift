import StarlingBencode
import StarlingBitTorrent
import StarlingDHT
import StarlingDevP2P
import StarlingPrimitives
import StarlingTorrent

// The inputs of a `SocketProtocol`, and the options and commands of BitTorrent and its DHT.

extension Hash20: Field {
    func write(to out: FieldWriter) { out.bytes(bytes) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(Self(fields.bytes()))
    }
}

extension StreamID: Field {
    func write(to out: FieldWriter) { out.put(rawValue) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(rawValue: fields.take())
    }
}

extension FileStatus: Field {
    func write(to out: FieldWriter) { out.put(length).put(revision).put(link) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(length: fields.take(), revision: fields.take(UInt64?.self), link: fields.take(String?.self))
    }
}

extension TorrentRequest.Mode: Field {}

extension SocketInput: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .listening(let port): out.byte(0).put(port)
        case .bound(let port): out.byte(1).put(port)
        case .bindFailed(let reason): out.byte(2).put(reason)
        case .accepted(let id, let source): out.byte(3).put(id).put(source)
        case .connected(let id): out.byte(4).put(id)
        case .received(let id, let bytes): out.byte(5).put(id).bytes(bytes)
        case .sent(let id, let count): out.byte(6).put(id).put(count)
        case .closed(let id): out.byte(7).put(id)
        case .datagram(let bytes, let source): out.byte(8).bytes(bytes).put(source)
        case .fetched(let ticket, .success(let body)): out.byte(9).put(ticket).bytes(body)
        case .fetched(let ticket, .failure(let failure)):
            out.byte(10).put(ticket).put(failure.status).put(failure.description)
        case .resolved(let host, let addresses): out.byte(11).put(host).put(addresses)
        case .started, .uploadGranted, .jobCompleted, .deadlineReached, .stopping:
            preconditionFailure("these come from the node core, not from its runtime")
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .listening(port: fields.take())
        case 1: try .bound(port: fields.take())
        case 2: try .bindFailed(fields.take())
        case 3: try .accepted(fields.take(), from: fields.take())
        case 4: try .connected(fields.take())
        case 5: try .received(fields.take(), fields.bytes())
        case 6: try .sent(fields.take(), bytes: fields.take())
        case 7: try .closed(fields.take())
        case 8: try .datagram(fields.bytes(), from: fields.take())
        case 9: try .fetched(ticket: fields.take(), .success(fields.bytes()))
        case 10:
            try .fetched(ticket: fields.take(), .failure(FetchFailure(status: fields.take(Int?.self), fields.take())))
        case 11: try .resolved(host: fields.take(), fields.take())
        default: throw MalformedField()
        }
    }
}

extension SocketEffect {
    /// Writes what an `EffectDigest` digests.
    func writeDigestInput(to out: FieldWriter) -> FieldWriter {
        switch self {
        case .listen(let port): out.byte(0).put(port)
        case .bind(let port): out.byte(1).put(port)
        case .dial(let id, let endpoint): out.byte(2).put(id).put(endpoint)
        case .send(let id, let bytes): out.byte(3).put(id).bytes(bytes)
        case .close(let id): out.byte(4).put(id)
        case .sendDatagram(let bytes, let endpoint): out.byte(5).bytes(bytes).put(endpoint)
        case .fetch(let ticket, let request): out.byte(6).put(ticket).put(request.url).put(request.range?.lowerBound)
        case .requestUpload(let bytes): out.byte(7).put(bytes)
        case .cancelFetch(let ticket): out.byte(8).put(ticket)
        case .resolve(let host): out.byte(9).put(host)
        }
    }
}

/// The initial state. A node changes no other options than these.
extension ContentProtocol: Field {
    func write(to out: FieldWriter) { out.put(torrentOptions.port).put(dhtOptions) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(torrents: TorrentOptions(port: fields.take(UInt16?.self)), dht: fields.take(DHTOptions?.self))
    }
}

extension DHTOptions: Field {
    func write(to out: FieldWriter) { out.put(port).put(bootstrap).put(isReadOnly) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(port: fields.take(), bootstrap: fields.take(), isReadOnly: fields.take())
    }
}

extension ContentCommand: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .add(let request, let isPrivate):
            out.byte(3).put(request.infoHash).optionalBytes(request.metainfo).put(request.directory).put(request.peers)
            out.put(request.mirrors).put(request.trackers).put(request.selection).put(request.mode).put(isPrivate)
        case .remove(let infoHash): out.byte(1).put(infoHash)
        case .dht(let command): out.byte(2).put(command.request).put(command.action)
        case .addPeers(let infoHash, let peers): out.byte(4).put(infoHash).put(peers)
        case .removeAll: out.byte(5)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        let tag = try fields.byte()
        return switch tag {
        // Version 5 has tag 0, without a selection and a mode.
        case 0, 3:
            try .add(
                TorrentRequest(
                    infoHash: fields.take(), metainfo: fields.optionalBytes(), directory: fields.take(),
                    peers: fields.take(), mirrors: fields.take(), trackers: fields.take(),
                    selection: tag == 0 ? [] : fields.take(), mode: tag == 0 ? .overwrite : fields.take()),
                isPrivate: fields.take())
        case 1: try .remove(fields.take())
        case 2: try .dht(DHTCommand(request: fields.take(), fields.take()))
        case 4: try .addPeers(fields.take(), fields.take())
        case 5: .removeAll
        default: throw MalformedField()
        }
    }
}

extension DHTCommand.Action: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .put(let item, let cas, let republishes): out.byte(0).put(item).put(cas).put(republishes)
        case .get(let key): out.byte(1).put(key)
        case .getSigned(let publicKey, let salt): out.byte(2).put(publicKey).bytes(salt)
        case .provide(let key, let port): out.byte(3).put(key).put(port)
        case .withdraw(let key): out.byte(4).put(key)
        case .findProviders(let key): out.byte(5).put(key)
        case .addBootstrap(let endpoints): out.byte(6).put(endpoints)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .put(fields.take(), cas: fields.take(Int64?.self), republishes: fields.take())
        case 1: try .get(fields.take())
        case 2: try .getSigned(publicKey: fields.take(), salt: fields.bytes())
        case 3: try .provide(fields.take(), port: fields.take(UInt16?.self))
        case 4: try .withdraw(fields.take())
        case 5: try .findProviders(fields.take())
        case 6: try .addBootstrap(fields.take())
        default: throw MalformedField()
        }
    }
}

extension DHTItem: Field {
    func write(to out: FieldWriter) {
        out.bytes(bencoded).put(signed != nil)
        if let signed { out.put(signed.publicKey).bytes(signed.salt).put(signed.sequence).bytes(signed.signature) }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        let bencoded = try fields.bytes()
        guard try fields.take(Bool.self) else { return .immutable(bencoded: bencoded) }
        return try .signed(
            SignedValue(
                publicKey: fields.take(), salt: fields.bytes(), sequence: fields.take(), bencoded: bencoded,
                signature: fields.bytes()))
    }
}
