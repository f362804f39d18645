import StarlingChain

/// A promise to pay. It states the total of all payments so far, so each cheque replaces the earlier ones.
struct Cheque: Equatable {
    let issuer, payee: Address
    let total: UInt64
    let bytes: [UInt8]

    init(to payee: Address, total: UInt64, key: PrivateKey) {
        let terms: [UInt8] = payee.bytes + withUnsafeBytes(of: total.bigEndian, Array.init)
        (issuer, self.payee, self.total) = (key.publicKey.address, payee, total)
        bytes = terms + key.sign(Self.digest(terms)).bytes
    }

    /// Decodes `payee (20 bytes), total (8), signature (65)`.
    init?(_ bytes: [UInt8]) {
        guard let payee = Address(bytes.prefix(20)), let signature = Signature(bytes.dropFirst(28)),
            let key = try? signature.recover(Self.digest(Array(bytes.prefix(28))))
        else { return nil }
        (issuer, self.payee, self.bytes) = (key.address, payee, bytes)
        total = bytes[20..<28].reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// The prefix makes the signature useless for other purposes and on other chains.
    private static func digest(_ terms: [UInt8]) -> Hash32 {
        Keccak256.hash("cheque/1 \(Devnet.chainID) ".utf8 + terms)
    }
}

/// The on-chain ledger. A transaction's payload is a cheque, and anyone may submit it.
///
/// The key `account` holds a balance, and the key `issuer + payee` holds the total paid so far. Values are decimal text.
struct Chequebook: Application {
    let name: String = "cheques"
    let openingBalances: [Address: UInt64]

    func check(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        try execute(payload, from: sender, on: &state)
    }

    func execute(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        try state.charge(3_000)
        guard let cheque = Cheque(payload) else { throw .refused("the payload isn't a signed cheque") }
        let (issuer, payee): ([UInt8], [UInt8]) = (cheque.issuer.bytes, cheque.payee.bytes)
        let (paid, balance): (UInt64, UInt64) = (try number(issuer + payee, &state), try number(issuer, &state))
        guard cheque.total > paid else { throw .refused("the cheque is already paid") }
        // Partial payment, so that an issuer can't cancel a good cheque by replacing it with a larger one.
        let amount: UInt64 = min(cheque.total - paid, balance)
        guard amount > 0 else { throw .refused("the cheque bounces: the issuer has no balance") }
        try state.set(Array("\(paid + amount)".utf8), for: issuer + payee)
        try state.set(Array("\(balance - amount)".utf8), for: issuer)
        let credited: UInt64 = try number(payee, &state) + amount
        try state.set(Array("\(credited)".utf8), for: payee)
    }

    func query(_ key: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8] {
        Array("\(try number(key, &state))".utf8)
    }

    private func number(_ key: [UInt8], _ state: inout ApplicationState) throws(ApplicationError) -> UInt64 {
        guard let value = try state.value(for: key) else { return Address(key).flatMap { openingBalances[$0] } ?? 0 }
        return UInt64(String(decoding: value, as: UTF8.self)) ?? 0
    }
}
