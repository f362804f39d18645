import StarlingEthCrypto
package import StarlingPrimitives

/// Opens the packets that are sent to one node, each in two steps: `read` unmasks the header, and `open` decrypts the message
/// once the keys are known.
///
/// Buffers and ciphers are kept, so a message in a session costs no allocation.
package struct PacketReaderV5: Sendable {
    /// The last packet, with its header unmasked.
    private var packet: [UInt8] = []
    /// The size of the masking-iv and the header.
    private var headByteCount = 0
    /// The plaintext of the message, once `open` has returned true.
    package private(set) var plaintext: [UInt8] = []
    private var mask: AESMask
    private var cipher = AES128GCM()

    /// A reader of packets to the node with this id.
    package init(for recipient: NodeID) { mask = PacketV5.mask(for: recipient) }

    /// Unmasks a datagram, and decodes its header. Nothing is authenticated yet.
    ///
    /// - Complexity: AES of the header (about 0.3 us).
    package mutating func read(_ datagram: ArraySlice<UInt8>) throws(PacketErrorV5) -> PacketV5.Authdata {
        guard (PacketV5.minByteCount...PacketV5.maxByteCount).contains(datagram.count) else {
            throw .wrongSize(datagram.count)
        }
        packet.removeAll(keepingCapacity: true)
        packet.append(contentsOf: datagram)
        let authdataStart = PacketV5.authdataStart
        packet.withUnsafeBytes { mask.begin(iv: UnsafeRawBufferPointer(rebasing: $0[..<PacketV5.maskingIVByteCount])) }
        unmask(PacketV5.maskingIVByteCount..<authdataStart)
        // No slice may outlive this statement, or unmasking the rest would trigger a copy-on-write of the packet.
        guard let (flag, byteCount) = PacketV5.staticHeader(packet[PacketV5.maskingIVByteCount..<authdataStart]) else {
            throw .otherProtocol
        }
        headByteCount = authdataStart + byteCount
        guard headByteCount <= packet.count else { throw .malformedHeader }
        unmask(authdataStart..<headByteCount)
        guard let authdata = PacketV5.Authdata(flag: flag, packet[authdataStart..<headByteCount]) else {
            throw .malformedHeader
        }
        return authdata
    }

    private mutating func unmask(_ range: Range<Int>) {
        packet.withUnsafeMutableBytes { mask.apply(UnsafeMutableRawBufferPointer(rebasing: $0[range])) }
    }

    /// The nonce of the packet that was read last, 12 bytes.
    package var nonce: [UInt8] { Array(packet[PacketV5.nonceRange]) }
    /// The last packet's masking-iv and unmasked header: the associated data for AES-GCM. In a WHOAREYOU packet, this
    /// is the challenge-data.
    package var head: [UInt8] { Array(packet[..<headByteCount]) }
    /// The last packet's encrypted message.
    package var message: [UInt8] { Array(packet[headByteCount...]) }

    /// Decrypts the message of the packet that was read last into `plaintext`.
    ///
    /// - Parameter key: 16 bytes; another length traps.
    /// - Returns: false if it wasn't encrypted with this key.
    /// - Complexity: AES of the packet (about 0.5 us for a ping).
    package mutating func open(with key: [UInt8]) -> Bool {
        plaintext.removeAll(keepingCapacity: true)
        plaintext.append(contentsOf: packet[headByteCount...])
        return packet.withUnsafeBytes { packet in
            cipher.open(
                &plaintext, key: key, nonce: UnsafeRawBufferPointer(rebasing: packet[PacketV5.nonceRange]),
                authenticating: UnsafeRawBufferPointer(rebasing: packet[..<headByteCount]))
        }
    }
}
