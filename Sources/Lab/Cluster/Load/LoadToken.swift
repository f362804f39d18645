import StarlingEthCrypto
import StarlingPrimitives

/// A minimal ERC-20 token: `transfer`, `balanceOf` and the `Transfer` event. The balances are a Solidity mapping at
/// slot 0, and the creator owns the whole supply.
enum LoadToken {
    private static let transferSelector: [UInt8] = [0xa9, 0x05, 0x9c, 0xbb]
    private static let balanceSelector: [UInt8] = [0x70, 0xa0, 0x82, 0x31]
    private static let transferTopic: [UInt8] = Keccak256.hash("Transfer(address,address,uint256)".utf8).bytes

    /// PUSH1 4, CALLDATALOAD.
    private static let holderArgument: [UInt8] = [0x60, 4, 0x35]
    /// Replaces a holder with the slot of its balance: PUSH1 0, MSTORE, PUSH1 64, PUSH1 0, KECCAK256.
    private static let balanceSlot: [UInt8] = [0x60, 0, 0x52, 0x60, 64, 0x60, 0, 0x20]
    /// PUSH1 0, MSTORE, PUSH1 32, PUSH1 0, RETURN.
    private static let returnWord: [UInt8] = [0x60, 0, 0x52, 0x60, 32, 0x60, 0, 0xf3]

    /// The offsets of the jump destinations in `code`.
    private static let revertOffset: UInt8 = 28
    private static let balanceOffset: UInt8 = 33
    private static let transferOffset: UInt8 = 54

    private static let code: [UInt8] = joined([
        // The selector: PUSH1 224, PUSH1 2, EXP, PUSH1 0, CALLDATALOAD, DIV. SHR would need Constantinople.
        [0x60, 224, 0x60, 2, 0x0a, 0x60, 0, 0x35, 0x04],
        // DUP1, PUSH4 transfer, EQ, PUSH1, JUMPI; PUSH4 balanceOf, EQ, PUSH1, JUMPI.
        [0x80, 0x63], transferSelector, [0x14, 0x60, transferOffset, 0x57],
        [0x63], balanceSelector, [0x14, 0x60, balanceOffset, 0x57],
        // JUMPDEST, PUSH1 0, DUP1, REVERT.
        [0x5b, 0x60, 0, 0x80, 0xfd],
        // balanceOf: JUMPDEST, SLOAD.
        [0x5b], holderArgument, balanceSlot, [0x54], returnWord,
        // transfer: JUMPDEST, PUSH1 36, CALLDATALOAD, CALLER.
        [0x5b, 0x60, 36, 0x35, 0x33], balanceSlot,
        // The debit: DUP1, SLOAD, DUP3, DUP2, LT, PUSH1, JUMPI, DUP3, SWAP1, SUB, SWAP1, SSTORE.
        [0x80, 0x54, 0x82, 0x81, 0x10, 0x60, revertOffset, 0x57, 0x82, 0x90, 0x03, 0x90, 0x55],
        // The credit: DUP1, SLOAD, DUP3, ADD, SWAP1, SSTORE.
        holderArgument, balanceSlot, [0x80, 0x54, 0x82, 0x01, 0x90, 0x55],
        // The event: PUSH1 0, MSTORE, CALLER, PUSH32, PUSH1 32, PUSH1 0, LOG3.
        [0x60, 0, 0x52], holderArgument, [0x33, 0x7f], transferTopic, [0x60, 32, 0x60, 0, 0xa3],
        [0x60, 1], returnWord,
    ])

    /// The init code.
    static let creation: [UInt8] = joined([
        // The supply: PUSH8 2^64 - 1, CALLER, SSTORE.
        [0x67], [UInt8](repeating: 0xff, count: 8), [0x33], balanceSlot, [0x55],
        // PUSH1 size, DUP1, DUP1, CODESIZE, SUB, PUSH1 0, CODECOPY, PUSH1 0, RETURN.
        [0x60, UInt8(code.count), 0x80, 0x80, 0x38, 0x03, 0x60, 0, 0x39, 0x60, 0, 0xf3], code,
    ])

    /// Returns the calldata of `transfer(holder, 1)`.
    static func transfer(to holder: Address) -> [UInt8] {
        joined([
            transferSelector, [UInt8](repeating: 0, count: 12), holder.bytes, [UInt8](repeating: 0, count: 31), [1],
        ])
    }

    private static func joined(_ parts: [[UInt8]]) -> [UInt8] { Array(parts.joined()) }
}
