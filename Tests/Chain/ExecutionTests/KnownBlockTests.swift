import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives
import Testing

/// What go-ethereum's `evm t8n` (02b73d4e) makes of the same block.
@Suite("A block with transfers, calls, a creation, a delegation and a withdrawal")
struct KnownBlockTests {
    struct Answer: Sendable {
        var fork: Fork
        var gas: [UInt64]
        var gasUsed: UInt64
        var receiptsRoot: String
        var stateRoot: String
        var accessListHash: String?
    }

    private static let answers = [
        Answer(
            fork: .osaka, gas: [21_000, 43_112, 53_356, 21_000, 23_209, 55_612], gasUsed: 217_289,
            receiptsRoot: "e78fc5643b802878bfc1615e750a8e1c0119ca6a8238ce1a7fd934c34b349f24",
            stateRoot: "9011838cd96ca658de081f258134ffaa235b08d692cc04d201b2f214d2f936c2"),
        Answer(
            fork: .amsterdam, gas: [204_600, 125_032, 209_292, 21_000, 17_209, 180_038], gasUsed: 599_760,
            receiptsRoot: "a85b65ca3dca105628bc0a3d74a8ec09d2b2263b033d9be663c5e17899e49984",
            stateRoot: "76754edba2aab6db0056f5b2b6a1880f459475070f4199ad9831bc2cbb68655c",
            accessListHash: "67278c4751bc5633813b4a06559a7543c9a0dfee9a2368866a4ddd4e684192fa"),
    ]
    /// Stores 2 in slot 0.
    private static let writer = Address(filledWith: 0xcc)
    /// Reads slot 7 and the balance of the caller.
    private static let reader = Address(filledWith: 0xdd)

    private static func net(at fork: Fork) throws -> Devnet {
        var net = try Devnet(at: .osaka)
        if fork >= .amsterdam {
            net.config.amsterdamTime = 0
            net.context.slotNumber = 3
        }
        net.context.randomness = .zero
        (net.context.parentBeaconBlockRoot, net.context.parentHash) = (
            Hash32(filledWith: 4), Hash32(filledWith: 5)
        )
        for contract in [
            SystemContracts.beaconRoots, SystemContracts.blockHashes, SystemContracts.withdrawals,
            SystemContracts.consolidations, SystemContracts.builderDeposits, SystemContracts.builderExits,
        ] { try net.state.setCode([0], of: contract) }
        try net.state.setCode([0x60, 1, 0x60, 1, 0x01, 0x60, 0, 0x55, 0], of: writer)
        try net.state.setCode([0x60, 7, 0x54, 0x50, 0x33, 0x31, 0x50, 0], of: reader)
        try net.states.commit(&net.state)
        net.state = try net.states.state()
        return net
    }

    private static var transactions: [Transaction] {
        func call(_ index: Int, _ to: Address?, value: UInt256 = 0, nonce: UInt64 = 0, data: [UInt8] = [])
            -> Transaction
        {
            Devnet.transfer(from: index, to: to, value: value, nonce: nonce, gasLimit: 600_000, data: data)
        }
        let authorization = Authorization(chainID: 7, address: writer, nonce: 1, signedBy: Devnet.keys[1])
        let delegation = SetCodeTransaction(
            chainID: 7, nonce: 1, maxPriorityFeePerGas: Devnet.gwei, maxFeePerGas: Devnet.gwei &* 3, gasLimit: 600_000,
            to: Devnet.addresses[1], authorizations: [authorization])
        return [
            call(0, Devnet.stranger, value: 1_000), call(1, writer),
            call(2, nil, data: [0x60, 1, 0x60, 0, 0x53, 0x60, 1, 0x60, 0, 0xf3]),
            call(3, Devnet.addresses[1], value: 5), call(0, reader, nonce: 1), delegation.signed(by: Devnet.keys[3]),
        ]
    }

    @Test(arguments: answers)
    func block(_ answer: Answer) throws {
        var net = try Self.net(at: answer.fork)
        let transactions = try Self.transactions.map { try RecoveredTransaction(recovering: $0) }
        let withdrawal = Withdrawal(index: 0, validatorIndex: 0, address: Devnet.stranger, amount: 2)
        let outcome = try EVMExecutor().execute(
            transactions, withdrawals: [withdrawal], on: &net.state, in: net.context, config: net.config)
        let sums = outcome.receipts.map(\.cumulativeGasUsed)
        #expect(zip(sums, [0] + sums).map { $0 - $1 } == answer.gas)
        #expect(outcome.gasUsed == answer.gasUsed)
        #expect(outcome.receiptsRoot.hex == answer.receiptsRoot)
        #expect(try net.state.root().hex == answer.stateRoot)
        #expect(outcome.accessList.map { Keccak256.hash($0).hex } == answer.accessListHash)
        #expect(outcome.requests == [])
    }
}
