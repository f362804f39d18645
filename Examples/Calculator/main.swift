import StarlingP2P

struct Divide: P2PRequest {
    typealias Response = Int
    let dividend, divisor: Int
}

func calculator() -> MessageProtocol {
    var calculator = MessageProtocol("calc")
    calculator.handle(Divide.self) { request, _ in
        let result = request.dividend.dividedReportingOverflow(by: request.divisor)
        guard !result.overflow else { throw RequestRejection("the quotient is undefined") }
        return result.partialValue
    }
    return calculator
}

do {
    try await P2PNode.run(calculator()) { node in
        Terminal.show("\(try await node.enode)")
        guard let url = CommandLine.arguments.dropFirst().first else { return await SignalTrap().wait() }
        let peer = try await node.connect(url)
        Terminal.show("84 / 2 = \(try await peer.request(Divide(dividend: 84, divisor: 2), timeout: .seconds(5)))")
    }
} catch { Terminal.exit(error) }
