import StarlingEthCrypto
import StarlingPrimitives
import Testing

@Suite("Addresses with a checksum (EIP-55)")
struct ChecksumTests {
    /// The EIP's own examples.
    @Test(arguments: [
        "0x52908400098527886E0F7030069857D2E4169EE7", "0xde709f2102306220921060314715629080e2fb77",
        "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed", "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359",
        "0xdbF03B407c01E7cD3CBea99509d93f8DDDC8C6FB", "0xD1220A0cf47c7B9Be7A2E6BA89F429762e7b9aDb",
    ])
    func writes(_ text: String) throws {
        #expect(try #require(Address(text)).checksummed == text)
    }
}
