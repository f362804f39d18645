import Foundation

/// What each thread is doing, for the last words of a program that has trapped.
final class Marks: Sendable {
    private static let width = 200
    // Written by one thread each; read only when the program dies.
    private nonisolated(unsafe) static var text: UnsafeMutablePointer<UInt8>?
    private nonisolated(unsafe) static var size = 0

    init(count: Int) {
        guard Self.text == nil else { return }
        Self.size = count * Self.width
        Self.text = .allocate(capacity: Self.size)
        Self.text?.initialize(repeating: 0x20, count: Self.size)
        for cause in [SIGILL, SIGTRAP, SIGSEGV, SIGBUS] {
            signal(cause) { cause in
                _ = write(2, "\ntrapped in one of these:\n", 26)
                if let text = Marks.text { _ = write(2, text, Marks.size) }
                signal(cause, SIG_DFL)
                raise(cause)
            }
        }
    }

    func set(_ worker: Int, _ text: String) {
        guard let line = Self.text.map({ $0 + worker * Self.width }), (worker + 1) * Self.width <= Self.size else {
            return
        }
        let bytes = Array(text.utf8.suffix(Self.width - 1))
        for index in 0..<Self.width { line[index] = index < bytes.count ? bytes[index] : 0x20 }
        line[Self.width - 1] = 0x0a
    }
}
