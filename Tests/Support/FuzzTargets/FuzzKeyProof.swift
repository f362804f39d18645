import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLPx

/// The proof and the frames of a QUIC stream: any bytes, with or without a valid proof before them. The result must not depend
/// on the size of the reads.
package func fuzzKeyProof(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let (isProved, readBytes) = (input.bool(), 1 + Int(input.byte()))
    var initiator = KeyProof(binding: .zero, identity: Fixed.peerKeys[0], expecting: Fixed.nodeKey.publicKey)
    let stream: [UInt8] = (isProved ? initiator.takeOutput() : []) + input.rest
    let whole = try receive(stream, readBytes: max(1, stream.count))
    try require(whole == receive(stream, readBytes: readBytes), "the messages depend on the size of the reads")
    try require(!isProved || whole.key == Fixed.peerKeys[0].publicKey, "a valid proof is refused")
}

private struct Received: Equatable {
    var key: PublicKey?
    /// The opened messages, framed again.
    var frames: [UInt8] = []
}

private func receive(_ stream: [UInt8], readBytes: Int) throws(BrokenProperty) -> Received {
    var (proof, rest) = (KeyProof(binding: .zero, identity: Fixed.nodeKey, expecting: nil), stream[...])
    var completed: Handshake.Completed?
    while completed == nil, !rest.isEmpty {
        do { completed = try proof.receive(rest.prefix(readBytes)) } catch { return Received() }
        rest = rest.dropFirst(readBytes)
    }
    guard let completed else { return Received() }
    var codec = FrameCodec(completed.secrets, maxContentBytes: 300)
    var sender = FrameCodec(completed.secrets)
    var received = Received(key: completed.remoteKey)
    for piece in [completed.rest[...]] + Array(rest).pieces(of: readBytes) {
        codec.append(piece)
        do {
            while try codec.open({ try? sender.seal(code: $0, payload: $1, into: &received.frames) }) != nil {}
        } catch {
            break
        }
        try require(codec.bufferedBytes < 305, "\(codec.bufferedBytes) bytes of an incomplete frame are buffered")
    }
    try require(stream.dropFirst(83).starts(with: received.frames), "the messages aren't those that were sent")
    return received
}

extension Seeds {
    @Sendable static func keyProof() -> [[UInt8]] {
        [
            [1, 3, 0, 16, 0, 0, 2, 7, 7, 0, 2, 0, 0, 0], [1, 0, 255, 255, 255, 255, 255],
            [0, 9] + Array("ENR key binding v1".utf8) + noise(65, 1),
        ]
    }
}
