import StarlingBlocks
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestVectors
import Testing

@Suite("Transactions that the node fills in and signs", .timeLimit(.minutes(3)))
struct SendTransactionTests {
    static let (alice, bob) = (DevAccounts.address(0), DevAccounts.address(1))
    static let stranger = Address(UInt256(0xbeef))
    static let methods = ["eth_sendTransaction", "eth_signTransaction", "eth_fillTransaction"]

    static let price = #""gasPrice":"0x2540be400""#
    static let cap = #""maxFeePerGas":"0x2540be400""#
    static let accessList = #""accessList":[{"address":"\#(stranger)","storageKeys":[]}]"#
    static let blobHashes = #""blobVersionedHashes":["0x01\#(String(repeating: "0", count: 62))"]"#
    static let authorization = Authorization(chainID: 13_370, address: stranger, nonce: 0, signedBy: DevAccounts.key(2))
    static let authorizations = authorizationList(#""yParity":"0x\#(authorization.yParity)""#)

    /// The authorization with padded numbers, as client libraries send it.
    static func authorizationList(_ parity: String) -> String {
        let signature = #""r":"\#(authorization.r.bigEndian)","s":"\#(authorization.s.bigEndian)""#
        return
            #""authorizationList":[{"chainId":"0x00343a","address":"\#(stranger)","nonce":"0x00",\#(parity),\#(signature)}]"#
    }

    static func request(from: Address = alice, to: Address? = bob, _ fields: [String] = []) -> String {
        var members = [#""from":"\#(from)""#]
        if let to { members.append(#""to":"\#(to)""#) }
        return "{\((members + fields).joined(separator: ","))}"
    }

    @Test("concurrent calls get consecutive nonces", arguments: [true, false])
    func concurrentNonces(automine: Bool) async throws {
        try await withAccountsChain { client in
            _ = try await client.result("evm_setAutomine", "\(automine)")
            _ = try await client.result("hardhat_setBalance", #""\#(Self.stranger)","0xde0b6b3a7640000""#)
            _ = try await client.result("hardhat_impersonateAccount", #""\#(Self.stranger)""#)
            for sender in [Self.alice, Self.stranger] {
                let nonces = try await withThrowingTaskGroup(of: [UInt64].self) { group in
                    for index in 0..<9 { group.addTask { try await Self.send(index, from: sender, client) } }
                    return try await group.reduce(into: [UInt64]()) { $0 += $1 }
                }
                #expect(nonces.sorted() == Array(0..<12))
            }
        }
    }

    /// Sends a batch of one or two transactions after one that is rejected, and returns their nonces.
    private static func send(_ index: Int, from sender: Address, _ client: RPCClient) async throws -> [UInt64] {
        let method = index % 3 == 1 ? "personal_sendTransaction" : "eth_sendTransaction"
        _ = try await client.error(method, request(from: sender, [#""gas":"0x1""#]))
        let call = #"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[\#(request(from: sender))]}"#
        let reply = try await client.http.post(index % 3 == 0 ? "[\(call),\(call)]" : "[\(call)]")
        var nonces: [UInt64] = []
        for answer in try JSONValue(parsing: reply.body).array ?? [] {
            let hash = try #require(answer["result"]?.string, "\(answer)")
            let transaction = try await client.result("eth_getTransactionByHash", #""\#(hash)""#)
            nonces.append(try #require(transaction["nonce"]?.uint64))
        }
        return nonces
    }

    @Test("a field that the transaction can't have is an error that names it")
    func rejectedFields() async throws {
        var rows: [([String], String)] = []
        rows.append(([Self.price, Self.authorizations], "both gasPrice and authorizationList specified"))
        rows.append(([Self.price, Self.blobHashes], "blobVersionedHashes"))
        rows.append(([Self.price, #""type":"0x2""#], "gasPrice is not valid in a transaction of type 2"))
        rows.append(([Self.cap, #""type":"0x0""#], "maxFeePerGas is not valid"))
        rows.append(([#""maxPriorityFeePerGas":"0x1""#, #""type":"0x1""#], "maxPriorityFeePerGas is not valid"))
        rows.append(([Self.accessList, #""type":"0x0""#], "accessList is not valid"))
        rows.append(([Self.authorizations, #""type":"0x2""#], "authorizationList is not valid"))
        rows.append(([#""type":"0x4""#], "authorizationList"))
        rows.append(([#""authorizationList":[]"#], "authorizationList"))
        rows.append(([#""type":"0x3""#], "blobVersionedHashes"))
        rows.append(([#""type":"0x7e""#], "type 126"))
        rows.append(([#""maxFeePerBlobGas":"0x1""#], "maxFeePerBlobGas"))
        rows.append(([#""blobs":["0x00"]"#], "blobs"))
        rows.append(([#""commitments":["0x00"]"#], "commitments"))
        rows.append(([#""chainId":"0x1""#], "chainId"))
        rows.append(([#""data":"0x01""#, #""input":"0x02""#], "input"))
        rows.append(([#""gas":"0x6000""#, #""gasLimit":"0x7000""#], "gasLimit"))
        rows.append(([#""feeCurrency":"0x1""#], "feeCurrency"))
        rows.append(([#""maxFeePerGas":"0x1""#, #""maxPriorityFeePerGas":"0x2""#], "maxFeePerGas (1) <"))
        try await withAccountsChain { client in
            for method in Self.methods {
                for (fields, text) in rows {
                    let message = try await client.error(method, Self.request(fields)).message
                    #expect(message.contains(text), "\(method) \(fields): \(message)")
                }
                let creation = Self.request(to: nil, [Self.authorizations, #""gas":"0x30000""#, #""data":"0x00""#])
                #expect(try await client.error(method, creation).message.contains("authorizationList"))
            }
            #expect(try await client.result("eth_blockNumber").string == "0x0")
        }
    }

    @Test("the transaction has the requested type and fields")
    func honouredFields() async throws {
        var rows: [([String], UInt8)] = [([], 2), ([Self.price], 0), ([Self.price, Self.accessList], 1)]
        rows += [([#""type":"0x0""#, #""accessList":[]"#], 0), ([#""type":"0x1""#], 1), ([#""type":2"#], 2)]
        rows += [
            ([Self.cap, Self.accessList], 2), ([Self.authorizations, Self.accessList], 4), ([Self.blobHashes], 3),
        ]
        rows.append(([#""networkId":"0x343a""#, #""blobs":null"#], 2))
        try await withAccountsChain { client in
            for method in ["eth_signTransaction", "eth_fillTransaction"] {
                for (fields, type) in rows {
                    let result = try await client.result(method, Self.request(fields + [#""gasLimit":"0x30000""#]))
                    let transaction = try Transaction(encoded: try #require(result["raw"]?.bytes))
                    #expect(transaction.type.rawValue == type && transaction.gasLimit == 0x30000, "\(method) \(fields)")
                    #expect(transaction.accessList.count == (fields.contains(Self.accessList) ? 1 : 0))
                    #expect(transaction.authorizations == (type == 4 ? [Self.authorization] : []))
                    #expect(transaction.blobHashes.count == (type == 3 ? 1 : 0))
                }
            }
            for (fields, type) in rows where type != 3 {
                let receipt = try await client.mined(Self.request(fields))
                #expect(receipt["type"]?.uint64 == UInt64(type) && receipt["status"]?.string == "0x1", "\(fields)")
            }
            let code = try await client.result("eth_getCode", #""\#(DevAccounts.address(2))""#)
            #expect(code.bytes == [0xef, 0x01, 0x00] + Self.stranger.bytes)
        }
    }

    @Test("defaults suit the fork, also for an impersonated sender", arguments: [Fork.byzantium, .berlin, .london])
    func forkDefaults(fork: Fork) async throws {
        try await withAccountsChain(fork: fork) { client in
            _ = try await client.result("hardhat_setBalance", #""\#(Self.stranger)","0xde0b6b3a7640000""#)
            _ = try await client.result("hardhat_impersonateAccount", #""\#(Self.stranger)""#)
            for sender in [Self.alice, Self.stranger] {
                for fields in [[], [Self.price]] {
                    let receipt = try await client.mined(Self.request(from: sender, fields))
                    #expect(receipt["status"]?.string == "0x1" && receipt["from"]?.string == "\(sender)")
                    #expect(receipt["type"]?.uint64 == (fork == .london && fields.isEmpty ? 2 : 0))
                }
            }
            var tooNew = [(Self.authorizations, "authorizationList is not valid before Prague")]
            if fork < .london { tooNew += [(Self.cap, "maxFeePerGas"), (#""type":"0x2""#, "type 2")] }
            if fork < .berlin { tooNew.append((Self.accessList, "accessList is not valid before Berlin")) }
            for method in Self.methods {
                for (field, text) in tooNew {
                    #expect(try await client.error(method, Self.request([field])).message.contains(text))
                }
            }
        }
    }

    @Test("numbers may have the forms that ethers and viem send")
    func numberForms() async throws {
        try await withAccountsChain { client in
            let stranger = #""\#(Self.stranger)""#
            for amount in [#""0x0100""#, #""\#(UInt256(256).bigEndian)""#, "256", #""256""#] {
                _ = try await client.result("hardhat_setBalance", #"\#(stranger),"0x00""#)
                _ = try await client.result("hardhat_setBalance", "\(stranger),\(amount)")
                #expect(try await client.result("eth_getBalance", stranger).string == "0x100")
            }
            _ = try await client.result("anvil_setNonce", #"\#(stranger),"0x05""#)
            #expect(try await client.result("eth_getTransactionCount", stranger).string == "0x5")
            _ = try await client.result("hardhat_mine", #""0x02","0x01""#)
            #expect(try await client.result("eth_blockNumber").string == "0x2")
            for wrong in [#""0x""#, #""0x010000000000000000""#, "-1", #""0x0g""#] {
                #expect(try await client.error("hardhat_mine", wrong).code == -32602)
            }
            // The standard methods stay strict.
            #expect(try await client.error("eth_getBalance", #"\#(stranger),"0x01""#).code == -32602)
            let withV = Self.authorizationList(#""v":"0x\#(String(27 + Self.authorization.yParity, radix: 16))""#)
            let raw = try #require(try await client.result("eth_signTransaction", Self.request([withV]))["raw"]?.bytes)
            #expect(try Transaction(encoded: raw).authorizations == [Self.authorization])
        }
    }
}
