// swift-tools-version: 6.3
import PackageDescription

// A package of its own, so that the EVM is built with what it needs and nothing else. `./Tools/conformance evm` does.
let package = Package(
    name: "conformance",
    platforms: [.macOS(.v15)],
    dependencies: [.package(name: "starling", path: "../..")],
    targets: [
        .executableTarget(
            name: "conformance", dependencies: [.product(name: "EthereumTests", package: "starling")],
            swiftSettings: [.swiftLanguageMode(.v6), .treatAllWarnings(as: .error)])
    ]
)
