import StarlingP2P

struct Line: P2PMessage { let text: String }

do {
    try await P2PNode.run("room") { node in
        let room = try await node.subscribe(to: "room/lobby", of: Line.self)
        for url in CommandLine.arguments.dropFirst() {
            do { try await node.connect(url) } catch let error as MessageError where error == .peerFull {}
        }
        Terminal.show("\(try await node.enode)")
        Task { for await line in room { Terminal.show(line.value.text) } }
        for await text in Terminal.lines() { try await room.publish(Line(text: text)) }
    }
} catch { Terminal.exit(error) }
