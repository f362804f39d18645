import StarlingBlocks
import StarlingPrimitives

/// Arguments of any size for the JSON-RPC methods, by the name of the parameter.
enum LargeArguments {
    /// Makes the JSON text of an argument whose size is proportional to a count.
    typealias Generator = @Sendable (Int) -> String

    struct Parameter: Sendable {
        /// A valid argument, which is sent while another parameter is the large one.
        let small: String
        /// Large arguments that are valid, so that they reach the code behind the parser.
        var valid: [String: Generator] = [:]
    }

    /// Every parameter gets these too, whatever its type.
    static let generic: [String: Generator] = [
        "hex string": { bytes(8 * $0) },
        "decimal number": { String(repeating: "1", count: 8 * $0) },
        "array": { list($0) { #""0x\#($0)""# } },
        "object": { object($0) { #""key\#($0)":1"# } },
        "combining marks": {
            "\"a" + String(repeating: "\u{301}", count: $0) + String(repeating: "\u{316}", count: $0) + "\""
        },
    ]

    /// Parameters of a fixed size, which have no valid large argument: a small one of each, by name.
    private static let scalars: [(names: String, small: String)] = [
        ("address", quoted(DevAccounts.address(0))), ("hash parent start", word(1)), ("block newest", #""latest""#),
        (
            "index count number slot value id wei nonce seconds milliseconds timestamp interval timeout gasLimit threads follow depth",
            #""0x1""#
        ),
        ("full flag force withHistory", "false"), ("url password application subject target node", #""text""#),
        // eth_subscribe needs a WebSocket. Its option is a `filter`.
        ("option", "{}"),
    ]

    /// Nil for a name that nobody has classified.
    static func parameter(_ name: String) -> Parameter? {
        scalars.first { $0.names.split(separator: " ").contains(name[...]) }.map { Parameter(small: $0.small) }
            ?? structured(name)
    }

    private static func structured(_ name: String) -> Parameter? {
        switch name {
        case "transaction": Parameter(small: call(""), valid: transactions)
        case "stateOverrides": Parameter(small: "{}", valid: overrides)
        case "blockOverrides": Parameter(small: "{}", valid: ["repeated key": { object($0) { _ in #""time":"0x1""# } }])
        case "options": Parameter(small: "{}", valid: overrides.mapValues { wrap($0, #"{"stateOverrides":"#, "}") })
        case "simulation": Parameter(small: "{}", valid: simulations)
        case "filter": Parameter(small: "{}", valid: ["alternatives": filter])
        case "hashes": Parameter(small: "[]", valid: ["hashes": { list($0 / 8, word) }])
        case "slots": Parameter(small: "[]", valid: slots)
        case "percentiles": Parameter(small: "[]", valid: ["percentiles": { list($0 / 80) { "\($0)" } }])
        case "data": Parameter(small: #""0x""#, valid: typedData.merging(["bytes": { bytes(32 * $0) }]) { $1 })
        case "code", "request", "extraData", "state": Parameter(small: #""0x""#)
        case "types": Parameter(small: #"["trace"]"#, valid: ["repeated": { list($0) { _ in #""trace""# } }])
        case "transactions": Parameter(small: "[]")
        case "attributes": Parameter(small: attributes(0), valid: ["withdrawals": { attributes($0 / 4) }])
        default: nil
        }
    }

    private static let transactions: [String: Generator] = [
        "input": { call(#","input":\#(bytes(8 * $0))"#) },
        "access list": { call(#","accessList":\#(list($0 / 2) { #"{"address":\#(address($0))}"# })"#) },
        "storage keys": { call(#","accessList":[{"address":\#(address(0)),"storageKeys":\#(list($0 / 2, word))}]"#) },
        "authorizations": { count in
            let entry = #"{"chainId":"0x0","address":\#(address(0)),"nonce":"0x0","yParity":"0x0","r":"0x1","s":"0x1"}"#
            return call(#","authorizationList":\#(list(count / 20) { _ in entry })"#)
        },
    ]

    private static let overrides: [String: Generator] = [
        "accounts": { object($0) { #"\#(address($0)):{"balance":"0x1"}"# } },
        "state": { #"{\#(address(0)):{"state":\#(object($0) { "\(word($0)):\(word(1))" })}}"# },
        "stateDiff": { #"{\#(address(0)):{"stateDiff":\#(object($0) { "\(word($0)):\(word(1))" })}}"# },
        "repeated account": { count in
            object(count) { #"\#(address(0)):{"code":\#(bytes($0 == count - 1 ? 8 * count : 0))}"# }
        },
    ]

    private static let simulations: [String: Generator] = [
        "calls": { #"{"blockStateCalls":[{"calls":\#(list($0 / 16) { _ in call("") })}]}"# },
        "blocks": { #"{"blockStateCalls":\#(list($0 / 32) { _ in #"{"calls":[\#(call(""))]}"# })}"# },
        "accounts": {
            #"{"blockStateCalls":[{"stateOverrides":\#(object($0) { #"\#(address($0)):{"nonce":"0x1"}"# })}]}"#
        },
        "withdrawals": { #"{"blockStateCalls":[{"blockOverrides":{"withdrawals":\#(withdrawals($0 / 4))}}]}"# },
    ]

    private static let slots: [String: Generator] = [
        "keys": { list($0 / 8, word) },
        "keys by account": { count in object(count) { "\(address($0)):\(list($0 == 0 ? 1 : 0, word))" } },
    ]

    private static let typedData: [String: Generator] = [
        "unused types": { typed(#""T":[],\#(joined($0) { #""U\#($0)":[]"# })"#, "{}") },
        "members": { count in
            let members = list(count) { #"{"name":"m\#($0)","type":"bool"}"# }
            return typed(#""T":\#(members)"#, object(count) { #""m\#($0)":true"# })
        },
        "elements": { typed(#""T":[{"name":"a","type":"uint8[]"}]"#, #"{"a":\#(list($0) { _ in "1" })}"#) },
    ]

    private static let filter: Generator = { count in
        #"{"fromBlock":"0x0","address":\#(list(count / 8, address)),"topics":\#(list(4) { _ in list(count / 8, word) })}"#
    }

    private static func typed(_ types: String, _ message: String) -> String {
        #"{"types":{"EIP712Domain":[],\#(types)},"primaryType":"T","domain":{},"message":\#(message)}"#
    }

    private static func attributes(_ count: Int) -> String {
        #"{"timestamp":"0x1","prevRandao":\#(word(0)),"suggestedFeeRecipient":\#(address(0)),"withdrawals":\#(withdrawals(count))}"#
    }

    private static func withdrawals(_ count: Int) -> String {
        list(count) { #"{"index":"0x0","validatorIndex":"0x0","address":\#(address($0)),"amount":"0x1"}"# }
    }

    private static func call(_ more: String) -> String {
        #"{"from":\#(quoted(DevAccounts.address(0))),"to":\#(address(0))\#(more)}"#
    }

    private static func wrap(_ generator: @escaping Generator, _ before: String, _ after: String) -> Generator {
        { before + generator($0) + after }
    }

    private static func quoted(_ value: some CustomStringConvertible) -> String { "\"\(value)\"" }
    private static func address(_ number: Int) -> String { quoted(Address(UInt256(UInt64(0x10000 + number)))) }
    private static func word(_ number: Int) -> String { quoted(UInt256(UInt64(number)).bigEndian) }
    private static func bytes(_ count: Int) -> String { quoted("0x" + String(repeating: "01", count: count)) }
    private static func list(_ count: Int, _ item: (Int) -> String) -> String { "[" + joined(count, item) + "]" }
    private static func object(_ count: Int, _ item: (Int) -> String) -> String { "{" + joined(count, item) + "}" }
    private static func joined(_ count: Int, _ item: (Int) -> String) -> String {
        (0..<count).map(item).joined(separator: ",")
    }
}
