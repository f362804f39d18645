import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives

/// A contract that does something as often as its input says. Each EVM runs the same bytes.
struct EVMWorkload {
    let name: String
    /// How many of what is counted are in one round of the loop.
    var countPerRound = 1
    /// Whether revm's interface in Python, which ends with Cancun, has what is needed. For KZG it reads the trusted setup.
    var isInRevm = true
    /// Whether go-ethereum's program can be measured: for KZG it reads the trusted setup, which takes longer than all else.
    var isInGeth = true
    private(set) var accounts: [Address: Contract]
    /// What the memory begins with.
    private let memory: [UInt8]

    struct Contract {
        var code: [UInt8]
        var slots: [Hash32: UInt256] = [:]
    }

    static let sender = address(0xbe)
    static let contract = address(0xc0de)
    private static let token = address(0x70ce)

    /// - Parameter body: the code of one round. The number of rounds that are left is on top of the stack before and after it.
    private init(_ name: String, memory: [UInt8] = [], _ body: String) throws {
        self.name = name
        self.memory = memory
        let code =
            "32 CALLDATASIZE SUB 32 0 CALLDATACOPY 0 CALLDATALOAD again: \(body) 1 SWAP1 SUB DUP1 again JUMPI STOP"
        accounts = [Self.contract: Contract(code: try assemble(code))]
    }

    func input(rounds: Int) -> [UInt8] { UInt256(UInt64(rounds)).bigEndian.bytes + memory }

    private static func address(_ number: UInt64) -> Address { Address(lastBytesOf: UInt256(number).bigEndian) }
}

extension EVMWorkload {
    static func all() throws -> [EVMWorkload] {
        try [
            tokenTransfers(),
            EVMWorkload("Keccak-256 of 64 bytes in a loop", "64 0 KECCAK256 0 MSTORE"),
            EVMWorkload(
                "256-bit arithmetic: a round of 5 operations",
                """
                DUP1 0 MLOAD DUP1 MUL ADD
                0xfffffffffffffffffffffffffffffffffffffffffffffffffffffffefffffc2f DUP2 DUP4 MULMOD
                SWAP1 0xfedcba9876543210f SWAP1 DIV XOR 0 MSTORE
                """),
            EVMWorkload("storage: a slot read and written", "DUP1 1023 AND DUP1 SLOAD DUP3 ADD SWAP1 SSTORE"),
            nestedCalls(),
        ] + precompiles()
    }

    /// The contract has tokens of Examples/contracts/Token.vy, and sends them to 256 accounts.
    private static func tokenTransfers() throws -> EVMWorkload {
        // transfer(address,uint256) with an amount of 1
        let call = [0xa9, 0x05, 0x9c, 0xbb] + [UInt8](repeating: 0, count: 63) + [1]
        var workload = try EVMWorkload(
            "token transfer", memory: call, "DUP1 255 AND 4 MSTORE 32 128 68 0 0 \(0x70ce) GAS CALL POP")
        // balanceOf is the second variable; Vyper hashes its number before the key.
        let balance = Keccak256.hash(
            UInt256(1).bigEndian.bytes + [UInt8](repeating: 0, count: 12) + contract.bytes)
        workload.accounts[token] = Contract(code: TokenCode.bytes, slots: [balance: UInt256(1) << 200])
        return workload
    }

    /// A contract that calls itself, as deep as its input says.
    private static func nestedCalls() throws -> EVMWorkload {
        var workload = try EVMWorkload("nested call", "64 0 MSTORE 0 0 32 0 0 \(0x70ce) GAS CALL POP")
        workload.countPerRound = 65
        workload.accounts[token] = Contract(
            code: try assemble(
                """
                0 CALLDATALOAD ISZERO end JUMPI
                1 0 CALLDATALOAD SUB 0 MSTORE 0 0 32 0 0 ADDRESS GAS CALL POP end: STOP
                """))
        return workload
    }

    /// Each precompiled contract with an input from Tools/Benchmarks/precompiles.json.
    private static func precompiles() throws -> [EVMWorkload] {
        struct Input: Decodable {
            let name: String
            let address: Int
            let input: String
        }
        let file = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../../precompiles.json").standardized
        return try JSONDecoder().decode([Input].self, from: Data(contentsOf: file)).map { entry in
            guard let input = [UInt8](hex: entry.input) else {
                throw BenchFailure.unexpected("no input: \(entry.name)")
            }
            var workload = try EVMWorkload(
                entry.name, memory: input, "32 \(input.count) \(input.count) 0 \(entry.address) GAS STATICCALL POP")
            workload.isInRevm = entry.address < 10
            workload.isInGeth = entry.address != 10
            return workload
        }
    }
}
