import StarlingDiscovery
import StarlingEthCrypto
import StarlingPrimitives

/// discv5 packets and messages: any bytes as a datagram, as an unmasked packet, and as the plaintext of a message.
package func fuzzPacketV5(_ bytes: [UInt8]) throws(BrokenProperty) {
    let node = Fixed.nodeKey.publicKey.nodeID
    if let message = try? MessageV5(bytes) {
        try require((try? MessageV5(message.encoded)) == message, "\(message) doesn't come back")
    }
    try checkPacket(bytes, to: node)
    // The mask is its own inverse, so a masked header of any content begins as an unmasked one.
    guard bytes.count >= PacketV5.minByteCount else { return }
    var datagram = bytes
    var mask = AESCTR(key: Array(node.bytes.prefix(16)), iv: Array(bytes.prefix(16)))
    datagram.withUnsafeMutableBytes { mask.apply(UnsafeMutableRawBufferPointer(rebasing: $0[16...])) }
    try checkPacket(datagram, to: node)
}

private func checkPacket(_ datagram: [UInt8], to node: NodeID) throws(BrokenProperty) {
    guard let packet = try? PacketV5(datagram: datagram[...], to: node) else { return }
    try require(datagram.count <= PacketV5.maxByteCount, "a datagram above the limit is taken")
    let again = PacketV5(packet.authdata, nonce: packet.nonce, maskingIV: Array(packet.head.prefix(16)))
    try require(again.authdata == packet.authdata, "another header is made of \(packet.authdata)")
    try require(packet.masked(for: node, message: packet.message) == datagram, "the datagram doesn't come back")
}
