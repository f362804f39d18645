import StarlingBlocks

/// The opcode table of each fork.
enum InstructionSet {
    /// Opcode, operation, words popped, words pushed and constant gas cost. Dynamic costs are in `Costs`.
    private static let rows: [InstructionRow] =
        [
            .init(0x00, .stop, 0, 0, 0),
            .init(0x01, .add, 2, 1, 3),
            .init(0x02, .mul, 2, 1, 5),
            .init(0x03, .sub, 2, 1, 3),
            .init(0x04, .div, 2, 1, 5),
            .init(0x05, .sdiv, 2, 1, 5),
            .init(0x06, .mod, 2, 1, 5),
            .init(0x07, .smod, 2, 1, 5),
            .init(0x08, .addmod, 3, 1, 8),
            .init(0x09, .mulmod, 3, 1, 8),
            .init(0x0a, .exp, 2, 1, 10),
            .init(0x0b, .signextend, 2, 1, 5),

            .init(0x10, .lt, 2, 1, 3),
            .init(0x11, .gt, 2, 1, 3),
            .init(0x12, .slt, 2, 1, 3),
            .init(0x13, .sgt, 2, 1, 3),
            .init(0x14, .eq, 2, 1, 3),
            .init(0x15, .iszero, 1, 1, 3),
            .init(0x16, .and, 2, 1, 3),
            .init(0x17, .or, 2, 1, 3),
            .init(0x18, .xor, 2, 1, 3),
            .init(0x19, .not, 1, 1, 3),
            .init(0x1a, .byte, 2, 1, 3),
            .init(0x1b, .shl, 2, 1, [.constantinople: 3]),  // EIP-145
            .init(0x1c, .shr, 2, 1, [.constantinople: 3]),
            .init(0x1d, .sar, 2, 1, [.constantinople: 3]),
            .init(0x1e, .clz, 1, 1, [.osaka: 5]),  // EIP-7939

            .init(0x20, .keccak256, 2, 1, 30),
        ] + environment + memoryAndStorage + numbered + system

    /// Opcodes that read the call, the transaction, the block and other accounts.
    ///
    /// EIP-150, EIP-1884 and EIP-2929 repriced the reads of other accounts.
    private static let environment: [InstructionRow] = [
        .init(0x30, .address, 0, 1, 2),
        .init(0x31, .balance, 1, 1, [.frontier: 20, .tangerineWhistle: 400, .istanbul: 700, .berlin: 100]),
        .init(0x32, .origin, 0, 1, 2),
        .init(0x33, .caller, 0, 1, 2),
        .init(0x34, .callvalue, 0, 1, 2),
        .init(0x35, .calldataload, 1, 1, 3),
        .init(0x36, .calldatasize, 0, 1, 2),
        .init(0x37, .calldatacopy, 3, 0, 3),
        .init(0x38, .codesize, 0, 1, 2),
        .init(0x39, .codecopy, 3, 0, 3),
        .init(0x3a, .gasprice, 0, 1, 2),
        .init(0x3b, .extcodesize, 1, 1, [.frontier: 20, .tangerineWhistle: 700, .berlin: 100, .amsterdam: 200]),
        .init(0x3c, .extcodecopy, 4, 0, [.frontier: 20, .tangerineWhistle: 700, .berlin: 100, .amsterdam: 200]),
        .init(0x3d, .returndatasize, 0, 1, [.byzantium: 2]),  // EIP-211
        .init(0x3e, .returndatacopy, 3, 0, [.byzantium: 3]),
        .init(0x3f, .extcodehash, 1, 1, [.constantinople: 400, .istanbul: 700, .berlin: 100]),  // EIP-1052

        .init(0x40, .blockhash, 1, 1, 20),
        .init(0x41, .coinbase, 0, 1, 2),
        .init(0x42, .timestamp, 0, 1, 2),
        .init(0x43, .number, 0, 1, 2),
        .init(0x44, .prevrandao, 0, 1, 2),
        .init(0x45, .gaslimit, 0, 1, 2),
        .init(0x46, .chainid, 0, 1, [.istanbul: 2]),  // EIP-1344
        .init(0x47, .selfbalance, 0, 1, [.istanbul: 5]),  // EIP-1884
        .init(0x48, .basefee, 0, 1, [.london: 2]),  // EIP-3198
        .init(0x49, .blobhash, 1, 1, [.cancun: 3]),  // EIP-4844
        .init(0x4a, .blobbasefee, 0, 1, [.cancun: 2]),  // EIP-7516
        .init(0x4b, .slotnum, 0, 1, [.amsterdam: 2]),  // EIP-7843
    ]

    private static let memoryAndStorage: [InstructionRow] = [
        .init(0x50, .pop, 1, 0, 2),
        .init(0x51, .mload, 1, 1, 3),
        .init(0x52, .mstore, 2, 0, 3),
        .init(0x53, .mstore8, 2, 0, 3),
        .init(0x54, .sload, 1, 1, [.frontier: 50, .tangerineWhistle: 200, .istanbul: 800, .berlin: 100]),
        .init(0x55, .sstore, 2, 0, 0),
        .init(0x56, .jump, 1, 0, 8),
        .init(0x57, .jumpi, 2, 0, 10),
        .init(0x58, .pc, 0, 1, 2),
        .init(0x59, .msize, 0, 1, 2),
        .init(0x5a, .gas, 0, 1, 2),
        .init(0x5b, .jumpdest, 0, 0, 1),
        .init(0x5c, .tload, 1, 1, [.cancun: 100]),  // EIP-1153
        .init(0x5d, .tstore, 2, 0, [.cancun: 100]),
        .init(0x5e, .mcopy, 3, 0, [.cancun: 3]),  // EIP-5656
        .init(0x5f, .push0, 0, 1, [.shanghai: 2]),  // EIP-3855
    ]

    /// PUSH1 ... PUSH32, DUP1 ... DUP16, SWAP1 ... SWAP16, LOG0 ... LOG4.
    private static let numbered: [InstructionRow] =
        (1...32).map { .init(0x5f + UInt8($0), $0 == 1 ? .push1 : $0 <= 8 ? .pushWord : .push, 0, 1, 3) }
        + (1...16).map { .init(0x7f + UInt8($0), .dup, $0, $0 + 1, 3) }
        + (1...16).map { .init(0x8f + UInt8($0), .swap, $0 + 1, $0 + 1, 3) }
        + (0...4).map { .init(0xa0 + UInt8($0), .log, $0 + 2, 0, 375) }

    /// Deep stack access, calls, contract creation and halting opcodes.
    private static let system: [InstructionRow] = [
        .init(0xe6, .dupn, 1, 2, [.amsterdam: 3]),  // EIP-8024; further stack checks at run time
        .init(0xe7, .swapn, 2, 2, [.amsterdam: 3]),
        .init(0xe8, .exchange, 2, 2, [.amsterdam: 3]),

        .init(0xf0, .create, 3, 1, [.frontier: 32000, .amsterdam: 12000]),
        .init(0xf1, .call, 7, 1, [.frontier: 40, .tangerineWhistle: 700, .berlin: 100]),
        .init(0xf2, .callcode, 7, 1, [.frontier: 40, .tangerineWhistle: 700, .berlin: 100]),
        .init(0xf3, .return, 2, 0, 0),
        .init(0xf4, .delegatecall, 6, 1, [.homestead: 40, .tangerineWhistle: 700, .berlin: 100]),  // EIP-7
        .init(0xf5, .create2, 4, 1, [.constantinople: 32000, .amsterdam: 12000]),  // EIP-1014
        .init(0xfa, .staticcall, 6, 1, [.byzantium: 700, .berlin: 100]),  // EIP-214
        .init(0xfd, .revert, 2, 0, [.byzantium: 0]),  // EIP-140
        .init(0xff, .selfdestruct, 1, 0, [.frontier: 0, .tangerineWhistle: 5000]),
    ]

    /// The 256-entry tables of all forks, concatenated. Initialized once and never freed.
    private nonisolated(unsafe) static let tables: UnsafePointer<Instruction> = {
        let forks = Fork.allCases
        let tables = UnsafeMutablePointer<Instruction>.allocate(capacity: 256 * forks.count)
        tables.initialize(repeating: Instruction(), count: 256 * forks.count)
        for fork in forks {
            for row in rows { tables[256 * Int(fork.rawValue) + Int(row.code)] = row.instruction(at: fork) }
        }
        return UnsafePointer(tables)
    }()

    /// Returns a fork's 256 instructions, indexed by opcode.
    static func at(_ fork: Fork) -> UnsafePointer<Instruction> { tables + 256 * Int(fork.rawValue) }
}
