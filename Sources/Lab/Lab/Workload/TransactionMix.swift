import StarlingPrimitives
import StarlingSansIO

/// Draws the actions of the users in a mixed load.
struct TransactionMix: Sendable {
    enum Action: Sendable {
        case send([TransactionOrder])
        case sendBlob(TransactionOrder)
        /// Replace the last transaction at a higher price.
        case speedUp
        /// Fund a new account, which sends the other orders as soon as it can.
        case fund(TransactionOrder, then: [TransactionOrder])
    }

    private static let maxDataBytes: Int = 130_000
    private static let funding: UInt256 = UInt256(1_000_000_000_000_000_000) &* 100

    /// The gas limit of blocks.
    let gasLimit: UInt64
    let hasBlobs: Bool

    /// - Parameter isBurst: whether to send hundreds of transactions with consecutive nonces.
    func draw(isBurst: Bool, to recipient: Address, baseFee: UInt256, _ random: inout NodeRandom) -> Action {
        var order: TransactionOrder = priced(to: recipient, baseFee: baseFee, &random)
        guard !isBurst else {
            let chain: [TransactionOrder] = Array(repeating: order, count: .random(in: 100...400, using: &random))
            // The first may be too large to be pushed to peers, like a contract deployment that is followed by calls.
            if Bool.random(using: &random) { order.data = data(4_097...16_384, &random) }
            return .send([order] + chain)
        }
        switch Int.random(in: 0..<100, using: &random) {
        case 0..<4: return .speedUp
        case 4..<6:
            let orders: [TransactionOrder] = Array(repeating: order, count: .random(in: 1...40, using: &random))
            order.value = Self.funding
            return .fund(order, then: orders)
        case 6 where hasBlobs:
            order.hasBlob = true
            return .sendBlob(order)
        case 8: order.data = data(32_768...Self.maxDataBytes, &random)
        case 9..<13: order.data = data(4_097...32_767, &random)
        case 13..<25: order.data = data(65...4_000, &random)
        default: order.data = data(0...64, &random)
        }
        return .send([order])
    }

    /// Returns a transfer priced as a wallet would. One in ten has a fee cap so low that two full blocks raise the base
    /// fee above it.
    private func priced(to recipient: Address, baseFee: UInt256, _ random: inout NodeRandom) -> TransactionOrder {
        let tenth: UInt256 = baseFee.dividedBy(10)?.quotient ?? .zero
        let tip: UInt256 =
            (tenth.dividedBy(UInt256(UInt64.random(in: 2...10, using: &random)))?.quotient ?? .zero) &+ .one
        let isFrugal: Bool = Int.random(in: 0..<10, using: &random) == 0
        // Empty blocks lower the base fee to 7 wei, so every transaction eventually becomes minable.
        let cap: UInt256 = (isFrugal ? baseFee &+ tenth : baseFee &* 20) &+ tip &+ 100
        var order: TransactionOrder = TransactionOrder(nonce: 0, recipient: recipient, tip: tip, maxFee: cap)
        order.hasExactGas = Int.random(in: 0..<4, using: &random) == 0
        return order
    }

    /// Calldata: up to 256 random bytes, then zeros, which cost less gas. It always fits into a block.
    private func data(_ sizes: ClosedRange<Int>, _ random: inout NodeRandom) -> [UInt8] {
        let count: Int = min(.random(in: sizes, using: &random), Int(clamping: (gasLimit - 21_000) / 12))
        let noise: Int = min(256, count, Int(clamping: (gasLimit - 21_000) / 240))
        return random.bytes(noise) + Array(repeating: 0, count: count - noise)
    }
}
