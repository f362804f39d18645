import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import Testing

/// Transactions of each type with random fields, signed here.
@Suite struct TransactionPropertyTests {
    @Test(arguments: UInt64(0)..<10)
    func signerAndFieldsSurvive(seed: UInt64) throws {
        var random = RandomTransactions(seed: seed)
        for _ in 0..<10 {
            for (transaction, chainID) in random.oneOfEachType() {
                let decoded = try Transaction(encoded: transaction.encoded)
                #expect(try decoded.sender() == random.key.publicKey.address)
                #expect(decoded.chainID == chainID)
                #expect(decoded.encoded == transaction.encoded && decoded.hash == transaction.hash)
                #expect(try Transaction(rlp: transaction.rlp) == transaction)
            }
        }
    }

    /// A changed byte gives an error or another transaction, never the same hash; and nothing traps.
    @Test func damagedOnesAreOthers() throws {
        var random = RandomTransactions(seed: 77)
        for (transaction, _) in random.oneOfEachType() {
            for index in transaction.encoded.indices {
                var bytes = transaction.encoded
                bytes[index] ^= UInt8.random(in: 1...255, using: &random.source)
                guard let other = try? Transaction(encoded: bytes) else { continue }
                #expect(other.encoded == bytes && other.hash != transaction.hash)
                _ = try? other.sender()
                try? other.check(at: .osaka, chainID: 1)
            }
        }
    }
}

private struct RandomTransactions {
    var source: NodeRandom
    let key: PrivateKey

    init(seed: UInt64) {
        source = NodeRandom(seed: seed)
        key = .generate(using: &source)
    }

    mutating func oneOfEachType() -> [(Transaction, chainID: UInt64?)] {
        let chainID = number() >> 2
        let (to, data, list) = (address(), source.bytes(Int.random(in: 0...300, using: &source)), accessList())
        let (nonce, gas, tip, fee, value) = (number(), number(), wide(), wide(), wide())
        let creates = Bool.random(using: &source)
        let recipient = creates ? nil : to
        let legacy = LegacyTransaction(
            nonce: nonce, gasPrice: fee, gasLimit: gas, to: recipient, value: value, data: data)
        let authorization = Authorization(
            chainID: UInt256(chainID), address: address(), nonce: number(), signedBy: .generate(using: &source))
        return [
            (legacy.signed(by: key, chainID: nil), nil),
            (legacy.signed(by: key, chainID: chainID), chainID),
            (
                AccessListTransaction(
                    chainID: chainID, nonce: nonce, gasPrice: fee, gasLimit: gas, to: recipient, value: value,
                    data: data, accessList: list
                ).signed(by: key), chainID
            ),
            (
                DynamicFeeTransaction(
                    chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: fee, gasLimit: gas,
                    to: recipient, value: value, data: data, accessList: list
                ).signed(by: key), chainID
            ),
            (
                BlobTransaction(
                    chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: fee, gasLimit: gas,
                    to: to, value: value, data: data, accessList: list, maxFeePerBlobGas: tip,
                    blobHashes: [hash(), hash()]
                ).signed(by: key), chainID
            ),
            (
                SetCodeTransaction(
                    chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: fee, gasLimit: gas,
                    to: to, value: value, data: data, accessList: list, authorizations: [authorization]
                ).signed(by: key), chainID
            ),
        ]
    }

    /// Of any length, so that each width of an integer's encoding comes up.
    private mutating func number() -> UInt64 { source.next() >> UInt64.random(in: 0..<64, using: &source) }
    private mutating func wide() -> UInt256 { UInt256(number()) }
    private mutating func hash() -> Hash32 { Keccak256.hash(source.bytes(8)) }
    private mutating func address() -> Address { PrivateKey.generate(using: &source).publicKey.address }

    private mutating func accessList() -> [AccessListEntry] {
        (0..<Int.random(in: 0...3, using: &source)).map { _ in
            AccessListEntry(address: address(), storageKeys: [hash()])
        }
    }
}
