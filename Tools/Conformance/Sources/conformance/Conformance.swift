import Foundation
import StarlingEthereumTests

@main
enum Conformance {
    static func main() { exit(Scoreboard.main(Array(CommandLine.arguments.dropFirst()))) }
}
