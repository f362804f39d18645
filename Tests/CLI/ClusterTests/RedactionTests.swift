import Foundation
import StarlingEthRuntime
import StarlingTestIO
import Testing

@testable import StarlingCluster
@testable import StarlingJSONRPC

@Suite("Secrets in an RPC URL")
struct RedactionTests {
    @Test(arguments: [
        ("https://user:secret@node.example:8443/v3/secret?key=secret#secret", "https://node.example:8443"),
        ("http://[::1]:8545/secret", "http://[::1]:8545"), ("wss://node.example/secret", "wss://node.example"),
        ("node.example/v3/secret", "…"), ("user:secret@node.example", "…"), ("http://user:se/cret@node.example", "…"),
        ("localhost:8545", "localhost:8545"), ("/var/lib/missing", "/var/lib/missing"),
    ])
    func onlyTheOriginIsShown(text: String, shown: String) { #expect(URL.redacting(text) == shown) }

    @Test func aServerCannotQuoteThem() throws {
        let url = try #require(URL(string: "http://node.example/v3/secret1?key=secret2"))
        #expect(url.redactingSecrets(in: "Cannot POST /v3/secret1?key=secret2") == "Cannot POST /v3/…?key=…")
    }

    @Test(arguments: [
        "peers --rpc", "validators --rpc", "validators resume --rpc", "trace --rpc", "load --rpc", "peers", "load",
    ])
    func noCommandPrintsThem(_ command: String) throws {
        let origin = "127.0.0.1:\(try FreePorts.find(1)[0])"
        let words = command.components(separatedBy: " ") + ["http://user:secret@\(origin)/secret?key=secret"]
        let output = try TestProcess.run([LocalClusterTests.executable] + words).output
        #expect(output.contains("http://" + origin) && !output.contains("secret"), "\(output)")
    }
}
