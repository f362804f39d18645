extension NodeList {
    /// The list as a zone file (RFC 1035). Texts of more than 255 bytes are split into strings.
    ///
    /// - Parameters:
    ///   - ttl: the TTL of the entries in seconds. Entries never change, but the root does, so its TTL is a thirtieth
    ///     of this, and at least 60.
    ///   - nameServer: the zone's name server, which must be outside the zone. With it, the file is a complete zone
    ///     with SOA and NS records; nil writes only the TXT records.
    package func zone(ttl: Int, nameServer: String? = nil) -> String {
        var lines = ["$ORIGIN \(url.domain)."]
        if let nameServer {
            // Secondary name servers transfer a zone again when its 32-bit serial number has increased (RFC 1982).
            let times = "\(sequence & 0xffff_ffff) 3600 600 1209600 \(max(60, ttl / 30))"
            lines.append("@ \(ttl) IN SOA \(nameServer). hostmaster.\(url.domain). \(times)")
            lines.append("@ \(ttl) IN NS \(nameServer).")
        }
        for (name, text) in texts.sorted(by: { ($0.key.count, $0.key) < ($1.key.count, $1.key) }) {
            let isRoot = name == url.domain
            let label = isRoot ? "@" : String(name.dropLast(url.domain.count + 1))
            let bytes = Array(text.utf8)
            let strings = stride(from: 0, to: bytes.count, by: 255).map { start in
                "\"\(quoted(bytes[start..<min(start + 255, bytes.count)]))\""
            }
            lines.append("\(label) \(isRoot ? max(60, ttl / 30) : ttl) IN TXT \(strings.joined(separator: " "))")
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// Escapes quotes, backslashes and unprintable bytes as `\DDD` (RFC 1035, section 5.1). Entries of unknown kinds
    /// may contain any text.
    private func quoted(_ bytes: ArraySlice<UInt8>) -> String {
        bytes.map { byte in
            let isPlain = (0x20..<0x7f).contains(byte) && byte != UInt8(ascii: "\"") && byte != UInt8(ascii: "\\")
            guard !isPlain else { return String(Unicode.Scalar(byte)) }
            let digits = String(byte)
            return "\\" + String(repeating: "0", count: 3 - digits.count) + digits
        }.joined()
    }

    /// The text of a string in a zone file, without its escapes.
    private static func unquoted(_ text: Substring) -> String {
        guard text.contains("\\") else { return String(text) }
        var bytes: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "\\") else {
                bytes.append(byte)
                continue
            }
            if let number = UInt8(String(decoding: rest.prefix(3), as: UTF8.self)) {
                bytes.append(number)
                rest = rest.dropFirst(3)
            } else if let next = rest.popFirst() {
                bytes.append(next)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// The TXT records of a zone file by domain name, each with its strings joined. It reads the simple form that `zone`
    /// writes: one record a line, names relative to `$ORIGIN`, texts in quotes. Other lines are ignored.
    package static func texts(inZone zone: String) -> [String: String] {
        var texts: [String: String] = [:]
        var origin = ""
        for line in zone.split(separator: "\n") {
            let fields = line.split(maxSplits: 1, omittingEmptySubsequences: true) { $0 == " " || $0 == "\t" }
            guard fields.count == 2 else { continue }
            if fields[0] == "$ORIGIN" {
                origin = fields[1].filter { $0 != " " }
                if origin.hasSuffix(".") { origin.removeLast() }
                continue
            }
            // After splitting at quotes, the parts with odd indices are the quoted strings.
            let parts = fields[1].split(separator: "\"", omittingEmptySubsequences: false)
            guard parts.count > 1, parts[0].contains("TXT") else { continue }
            let text = stride(from: 1, to: parts.count, by: 2).map { unquoted(parts[$0]) }.joined()
            let name =
                fields[0] == "@"
                ? origin : fields[0].hasSuffix(".") ? "\(fields[0].dropLast())" : "\(fields[0]).\(origin)"
            texts[name] = text
        }
        return texts
    }
}
