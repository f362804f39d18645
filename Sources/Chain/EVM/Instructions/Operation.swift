/// The dispatch loop's case for an opcode. An opcode family, such as DUP1 ... DUP16, shares one case.
enum Operation: UInt8 {
    case undefined

    case stop, add, mul, sub, div, sdiv, mod, smod, addmod, mulmod, exp, signextend
    case lt, gt, slt, sgt, eq, iszero, and, or, xor, not, byte, shl, shr, sar, clz
    case keccak256

    case address, balance, origin, caller, callvalue, calldataload, calldatasize, calldatacopy, codesize, codecopy
    case gasprice, extcodesize, extcodecopy, returndatasize, returndatacopy, extcodehash
    case blockhash, coinbase, timestamp, number, prevrandao, gaslimit, chainid, selfbalance, basefee
    case blobhash, blobbasefee, slotnum

    case pop, mload, mstore, mstore8, sload, sstore, jump, jumpi, pc, msize, gas, jumpdest, tload, tstore, mcopy
    case push0
    case push1
    /// PUSH2 ... PUSH8.
    case pushWord
    /// PUSH9 ... PUSH32.
    case push
    case dup, swap, log
    case dupn, swapn, exchange

    case create, call, callcode, `return`, delegatecall, create2, staticcall, revert, selfdestruct
}
