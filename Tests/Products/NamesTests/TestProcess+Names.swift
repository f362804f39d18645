import Foundation
import StarlingTestIO
import StarlingTestVectors
import Testing

extension TestProcess {
    /// The program of Examples/Names.
    static let names = built("names")

    /// Examples/application-program, once it listens.
    static func python(at socket: String) throws -> TestProcess {
        let child = try TestProcess([
            "python3", TestVectors.repository.path + "/Examples/application-program/names.py", socket,
        ])
        try #require(child.nextOutput().hasPrefix("runs the application"))
        return child
    }

    /// A program that answers each request with these bytes: once, or without an end.
    static func answering(_ hex: String, forever: Bool, at socket: String) throws -> TestProcess {
        let script = """
            import socket, sys
            server = socket.socket(socket.AF_UNIX)
            server.bind(sys.argv[1])
            server.listen()
            print("listens", flush=True)
            node = server.accept()[0]
            node.sendall(bytes.fromhex(sys.argv[2]))
            while \(forever ? "True" : "node.recv(1024)"):
                node.sendall(bytes.fromhex(sys.argv[2]) * \(forever ? 4096 : 0))
            """
        let child = try TestProcess(["python3", "-c", script, socket, hex])
        try #require(child.nextOutput().hasPrefix("listens"))
        return child
    }

    /// The response of a node to a call of JSON-RPC.
    static func call(_ method: String, _ parameters: String, at url: String) throws -> String {
        let script = """
            import http.client, sys
            node = http.client.HTTPConnection(sys.argv[1].split("/")[2])
            node.request("POST", "/", sys.argv[2], {"Content-Type": "application/json"})
            print(node.getresponse().read().decode())
            """
        let request = #"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[\#(parameters)]}"#
        return try run(["python3", "-c", script, url, request]).output
    }
}
