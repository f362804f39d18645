public import StarlingBlocks
public import StarlingPrimitives

extension Genesis {
    /// The code of an application's account: `PUSH1 0, DUP1, REVERT`. It makes each call by a contract fail, and keeps the account from
    /// being empty (EIP-161).
    package static let applicationCode: [UInt8] = [0x60, 0x00, 0x80, 0xfd]

    /// The names of the chain's applications, in the order of their accounts.
    ///
    /// - Complexity: O(accounts).
    public var applications: [String] {
        alloc.compactMap { $0.account.code == Self.applicationCode ? $0.address.applicationName : nil }
    }

    /// Adds applications as accounts in `alloc`, so that nodes that disagree on them have different genesis hashes.
    ///
    /// - Throws: `invalidName`.
    public mutating func addApplications(_ names: [String]) throws(ApplicationSetupError) {
        var accounts = alloc
        for name in names {
            guard let address = Address(application: name) else { throw .invalidName(name) }
            let account = GenesisAccount(balance: .zero, code: Self.applicationCode)
            accounts.append(GenesisAllocation(address: address, account: account))
        }
        setAlloc(accounts)
    }
}

extension Address {
    private static let applicationPrefix = Array("app/".utf8)

    /// Creates an application's address: the bytes of `app/` and the name, padded with zeros. Nil unless the name has 1
    /// to 16 characters from `a-z`, `0-9` and `-`.
    public init?(application name: String) {
        let bytes = Self.applicationPrefix + Array(name.utf8)
        guard !name.isEmpty, bytes.count <= Self.byteCount,
            name.utf8.allSatisfy({ "abcdefghijklmnopqrstuvwxyz0123456789-".utf8.contains($0) })
        else { return nil }
        self.init(bytes + [UInt8](repeating: 0, count: Self.byteCount - bytes.count))
    }

    /// The name of the application that would have this address.
    package var applicationName: String? {
        let name = String(decoding: bytes.dropFirst(Self.applicationPrefix.count).prefix { $0 != 0 }, as: UTF8.self)
        return Address(application: name) == self ? name : nil
    }
}
