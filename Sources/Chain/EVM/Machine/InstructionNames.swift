package import StarlingBlocks

/// Opcode mnemonics for traces and errors. Errors use go-ethereum's, including the EOF opcodes, which no fork enables.
package enum InstructionNames {
    /// Runs of consecutive opcodes: the first opcode, and the mnemonics.
    private static let groups: [(first: Int, names: String)] = [
        (0x00, "STOP ADD MUL SUB DIV SDIV MOD SMOD ADDMOD MULMOD EXP SIGNEXTEND"),
        (0x10, "LT GT SLT SGT EQ ISZERO AND OR XOR NOT BYTE SHL SHR SAR CLZ"),
        (0x20, "KECCAK256"),
        (0x30, "ADDRESS BALANCE ORIGIN CALLER CALLVALUE CALLDATALOAD CALLDATASIZE CALLDATACOPY"),
        (0x38, "CODESIZE CODECOPY GASPRICE EXTCODESIZE EXTCODECOPY RETURNDATASIZE RETURNDATACOPY EXTCODEHASH"),
        (0x40, "BLOCKHASH COINBASE TIMESTAMP NUMBER DIFFICULTY GASLIMIT CHAINID SELFBALANCE BASEFEE BLOBHASH"),
        (0x4a, "BLOBBASEFEE SLOTNUM"),
        (0x50, "POP MLOAD MSTORE MSTORE8 SLOAD SSTORE JUMP JUMPI PC MSIZE GAS JUMPDEST TLOAD TSTORE MCOPY PUSH0"),
        (0x60, numbered("PUSH", 1...32)), (0x80, numbered("DUP", 1...16)), (0x90, numbered("SWAP", 1...16)),
        (0xa0, numbered("LOG", 0...4)),
        (0xd0, "DATALOAD DATALOADN DATASIZE DATACOPY"),
        (0xe0, "RJUMP RJUMPI RJUMPV CALLF RETF JUMPF DUPN SWAPN EXCHANGE"), (0xec, "EOFCREATE"),
        (0xee, "RETURNCONTRACT"),
        (0xf0, "CREATE CALL CALLCODE RETURN DELEGATECALL CREATE2"),
        (0xf7, "RETURNDATALOAD EXTCALL EXTDELEGATECALL STATICCALL EXTSTATICCALL"),
        (0xfd, "REVERT INVALID SELFDESTRUCT"),
    ]

    private static func numbered(_ name: String, _ numbers: ClosedRange<Int>) -> String {
        numbers.map { "\(name)\($0)" }.joined(separator: " ")
    }

    private static let all: [String] = {
        var all = (0...255).map(undefined)
        for group in groups {
            for (offset, name) in group.names.split(separator: " ").enumerated() {
                all[group.first + offset] = String(name)
            }
        }
        return all
    }()

    private static func undefined(_ code: Int) -> String { "opcode 0x\(String(code, radix: 16)) not defined" }

    static subscript(instruction: UInt8) -> String { all[Int(instruction)] }

    /// Returns the name of each byte at a fork, at which the opcodes of later forks are undefined.
    ///
    /// - Parameter hasRandomness: whether DIFFICULTY has become PREVRANDAO (EIP-4399).
    package static func at(_ fork: Fork, hasRandomness: Bool) -> [String] {
        let instructions: UnsafePointer<Instruction> = InstructionSet.at(fork)
        return (0...255).map { code in
            switch instructions[code].operation {
            case .prevrandao where hasRandomness: "PREVRANDAO"
            // EIP-141 names 0xfe at every fork.
            case .undefined where code != 0xfe: undefined(code)
            default: all[code]
            }
        }
    }
}

extension Halt: CustomStringConvertible {
    /// go-ethereum's error messages, which clients match on.
    package var description: String {
        switch self {
        case .outOfGas: "out of gas"
        case .invalidInstruction(let instruction): "invalid opcode: \(InstructionNames[instruction])"
        case .stackUnderflow(let size, let required): "stack underflow (\(size) <=> \(required))"
        case .stackOverflow: "stack limit reached 1024 (1023)"
        case .invalidJump: "invalid jump destination"
        case .writeProtection: "write protection"
        case .returnDataOutOfBounds: "return data out of bounds"
        case .callDepth: "max call depth exceeded"
        case .insufficientBalance: "insufficient balance for transfer"
        case .addressCollision: "contract address collision"
        case .nonceOverflow: "nonce uint64 overflow"
        case .maxCodeSize: "max code size exceeded"
        case .maxInitCodeSize: "max initcode size exceeded"
        case .invalidCode: "invalid code: must not begin with 0xef"
        case .codeStorageOutOfGas: "contract creation code storage out of gas"
        case .precompileFailed: "precompiled contract failed"
        }
    }
}
