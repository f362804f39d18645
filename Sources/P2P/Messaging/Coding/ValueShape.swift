import StarlingRLP

/// Encodes and parses *shapes*: the keys and types that accompany a message's RLP values
/// (docs/specs/message-values.md).
///
/// A shape gives each value a label: its kind and its key. A label is predicted to be the one that last occurred in the
/// same context, and only wrong predictions take space. So the shape of an array doesn't grow with its length, even if
/// the elements differ in their optionals and in the lengths of their own arrays.
enum ValueShape {
    /// Limits the keys of all values together. A key is sent once, but hashed for each value that has it.
    static let maxKeyBytes: Int = 8 << 20

    private enum Placement: UInt8 { case element, keyed, named }

    private struct Label: Hashable {
        let kind: ValueNode.Kind
        let placement: Placement
        let key: String?
    }

    /// The label numbers around a value; -1 if there is no such value.
    private struct Context: Hashable {
        var grandparent: Int32 = -1
        var parent: Int32 = -1
        var previous: Int32 = -1
    }

    private static let tokensPerPlacement: UInt8 = 16
    /// Lower tokens define a label. From here on, even tokens refer to a label, and odd ones count correct predictions.
    private static let firstReference: UInt32 = 48

    /// Returns the shape of a tree, which is never empty.
    static func describe(_ root: ValueNode) -> [UInt8] {
        var writer = Writer()
        _ = writer.write(root, in: Context())
        writer.endRun()
        return writer.tokens.bytes
    }

    /// Builds the tree of untrusted bytes, within the limits on depth, values and keys.
    static func parse(_ encoded: EncodedValue) throws -> ValueNode {
        var reader = Reader(tokens: RLPReader(encoded.shape))
        var values = RLPReader(encoded.values)
        var context = Context()
        let root = try reader.read(&values, in: &context, hasKey: false, depth: 0)
        guard values.isAtEnd, reader.tokens.isAtEnd, reader.run == 0 else { throw CodingFailure.invalidShape }
        return root
    }

    private struct Writer {
        var tokens: RLPWriter = .init()
        var numbers: [Label: Int32] = [:]
        var predictions: [Context: Int32] = [:]
        var run: UInt32 = 0

        /// Returns the number of the node's label.
        mutating func write(_ node: ValueNode, in context: Context) -> Int32 {
            let placement: Placement = node.isNamed ? .named : node.key == nil ? .element : .keyed
            let label = Label(kind: node.kind, placement: placement, key: node.key)
            let number = numbers[label] ?? Int32(numbers.count)
            if predictions.updateValue(number, forKey: context) == number {
                run += 1
            } else if Int(number) < numbers.count {
                endRun()
                tokens.write(firstReference + 2 * UInt32(number))
            } else {
                endRun()
                numbers[label] = number
                tokens.write(placement.rawValue * tokensPerPlacement + node.kind.rawValue)
                if placement == .keyed, let key = node.key { tokens.write(Array(key.utf8)) }
            }
            var inner = Context(grandparent: context.parent, parent: number)
            for child in node.children { inner.previous = write(child, in: inner) }
            return number
        }

        mutating func endRun() {
            if run > 0 { tokens.write(firstReference + 2 * run - 1) }
            run = 0
        }
    }

    private struct Reader {
        var tokens: RLPReader
        var labels: [Label] = []
        var predictions: [Context: Int32] = [:]
        var run: UInt32 = 0
        var valueCount: Int = 0
        var keyBytes: Int = 0

        /// Reads the next value, and advances `context` to its next sibling.
        mutating func read(
            _ values: inout RLPReader, in context: inout Context, hasKey: Bool, depth: Int
        ) throws -> ValueNode {
            guard depth < MessageCoding.maxDepth else { throw CodingFailure.tooDeep }
            valueCount += 1
            guard valueCount <= MessageCoding.maxValues else { throw CodingFailure.tooManyValues }
            let number = try nextLabel(in: context)
            context.previous = number
            let label = labels[Int(number)]
            guard hasKey == (label.placement != .element) else { throw CodingFailure.invalidShape }
            let node = ValueNode(label.kind)
            node.isNamed = label.placement == .named
            node.key = try node.isNamed ? String(wireText: values.readBytes()) : label.key
            keyBytes += node.key?.utf8.count ?? 0
            guard keyBytes <= maxKeyBytes else { throw CodingFailure.tooManyKeyBytes }
            guard node.kind.isContainer else {
                node.bytes = try Self.readLeaf(node.kind, from: &values)
                return node
            }
            var list = try values.readList()
            var inner = Context(grandparent: context.parent, parent: number)
            while !list.isAtEnd {
                let child = try read(&list, in: &inner, hasKey: node.kind == .record, depth: depth + 1)
                guard !node.kind.isOptional || list.isAtEnd,
                    !node.kind.isDictionary || (child.kind == .list && child.children.count == 2)
                else { throw CodingFailure.invalidShape }
                node.children.append(child)
            }
            return node
        }

        static func readLeaf(_ kind: ValueNode.Kind, from values: inout RLPReader) throws -> ArraySlice<UInt8> {
            if kind == .data, values.nextIsList == true { return try FoundationData.readList(from: &values)[...] }
            return try kind == .text || kind == .bytes || kind == .data ? values.readBytes() : values.readRaw()
        }

        mutating func nextLabel(in context: Context) throws -> Int32 {
            if run == 0 {
                let token = try tokens.read(UInt32.self)
                if token < firstReference || token % 2 == 0 {
                    let number = try token < firstReference ? define(UInt8(token)) : Int(token - firstReference) / 2
                    guard number < labels.count else { throw CodingFailure.invalidShape }
                    predictions[context] = Int32(number)
                    return Int32(number)
                }
                run = (token - firstReference + 1) / 2
            }
            run -= 1
            guard let number = predictions[context] else { throw CodingFailure.invalidShape }
            return number
        }

        mutating func define(_ token: UInt8) throws -> Int {
            guard let kind = ValueNode.Kind(rawValue: token % tokensPerPlacement),
                let placement = Placement(rawValue: token / tokensPerPlacement)
            else { throw CodingFailure.invalidShape }
            let key = try placement == .keyed ? String(wireText: tokens.readBytes()) : nil
            labels.append(Label(kind: kind, placement: placement, key: key))
            return labels.count - 1
        }
    }
}
