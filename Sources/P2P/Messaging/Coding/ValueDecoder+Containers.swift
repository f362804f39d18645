import StarlingRLP

extension ValueDecoder {
    /// A cursor over a list. It stays at an element that fails to decode, so that another type can be tried.
    struct Elements: UnkeyedDecodingContainer {
        private let decoder: ValueDecoder
        private let list: ValueNode
        private let length: Int
        private(set) var currentIndex: Int = 0

        var codingPath: [any CodingKey] { decoder.codingPath }
        var count: Int? { length }
        /// Also true past a limit, which ends a loop that ignores errors.
        var isAtEnd: Bool { currentIndex >= length || decoder.session.failure != nil }

        init(_ decoder: ValueDecoder) throws {
            self.decoder = decoder
            list = decoder.node.unwrapped
            switch list.kind {
            case .list: length = list.children.count
            case .pairs: length = 2 * list.children.count
            case .bytes, .data:
                // Each byte becomes a value.
                length = list.bytes.count
                guard length <= MessageCoding.maxValues else { throw decoder.mismatch([Any].self) }
            case .bool, .unsigned, .signed, .float, .double, .text, .opaque, .record, .optional, .omissible, .map:
                throw decoder.mismatch([Any].self)
            }
            if list.kind != .list { try decoder.convert(to: [Any].self) }
        }

        mutating func decodeNil() throws -> Bool {
            guard try current().node.isNil else { return false }
            currentIndex += 1
            return true
        }

        mutating func decode<T: Decodable>(_ type: T.Type) throws -> T { try advance { try $0.value(type) } }
        mutating func decode(_ type: Int128.Type) throws -> Int128 { try advance { try $0.value(type) } }
        mutating func decode(_ type: UInt128.Type) throws -> UInt128 { try advance { try $0.value(type) } }
        mutating func superDecoder() throws -> any Decoder { try advance { $0 } }

        mutating func nestedContainer<Nested>(keyedBy type: Nested.Type) throws -> KeyedDecodingContainer<Nested> {
            try advance { try $0.container(keyedBy: type) }
        }

        mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
            try advance { try $0.unkeyedContainer() }
        }

        private mutating func advance<T>(_ body: (ValueDecoder) throws -> T) throws -> T {
            let result = try body(current())
            currentIndex += 1
            return result
        }

        private func current() throws -> ValueDecoder {
            guard currentIndex < length else {
                throw DecodingError.valueNotFound(Any.self, decoder.context("the list has no more elements"))
            }
            let element: ValueNode
            if list.kind == .list {
                element = list.children[currentIndex]
            } else if list.kind == .pairs {
                element = list.children[currentIndex / 2].children[currentIndex % 2]
            } else {
                decoder.session.charge(Session.stepsPerValue - 1)
                element = ValueNode(.unsigned, bytes: list.bytes[list.bytes.startIndex + currentIndex].rlp[...])
            }
            return try decoder.child(element, key: PathKey(intValue: currentIndex))
        }
    }

    /// The properties of a record, or the entries of a map, by key.
    struct Properties<Key: CodingKey>: KeyedDecodingContainerProtocol {
        private let decoder: ValueDecoder
        private var nodes: [String: ValueNode] = [:]
        /// The keys that aren't omitted, in wire order.
        private var names: [String] = []

        var codingPath: [any CodingKey] { decoder.codingPath }
        var allKeys: [Key] { names.compactMap { Key(stringValue: $0) } }

        init(_ decoder: ValueDecoder) throws {
            self.decoder = decoder
            let record = decoder.node.unwrapped
            guard record.kind == .record || record.kind == .map else { throw decoder.mismatch([String: Any].self) }
            if record.kind == .map { try decoder.convert(to: [String: Any].self) }
            for child in record.children {
                if let key = child.key {
                    insert(child, as: key)
                } else {
                    let key = try decoder.child(child.children[0])
                    let name = try key.kind == .text ? key.value(String.self) : String(key.value(Int.self))
                    insert(child.children[1], as: name)
                }
                if let failure = decoder.session.failure { throw failure }
            }
        }

        /// As in JSON, a nested container that is requested again continues, and any other value replaces the earlier one.
        private mutating func insert(_ node: ValueNode, as name: String) {
            decoder.session.charge(1 + name.utf8.count / Session.bytesPerStep)
            guard let earlier = nodes.updateValue(node, forKey: name), !earlier.isOmitted else {
                if !node.isOmitted { names.append(name) }
                return
            }
            decoder.session.hasOverwrittenKey = true
            if node.isOmitted {
                nodes[name] = earlier
            } else if node.isNamed, node.kind == earlier.kind, node.kind == .record || node.kind == .list {
                decoder.session.charge(earlier.children.count + node.children.count)
                nodes[name] = ValueNode(node.kind, children: earlier.children + node.children)
            }
        }

        func contains(_ key: Key) -> Bool { node(key)?.isOmitted == false }
        func decodeNil(forKey key: Key) throws -> Bool { try property(key, mayBeOmitted: true).node.isNil }
        func decode(_ type: Int128.Type, forKey key: Key) throws -> Int128 { try property(key).value(type) }
        func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 { try property(key).value(type) }
        func superDecoder() throws -> any Decoder { try propertyOrNil(PathKey.superclass) }
        func superDecoder(forKey key: Key) throws -> any Decoder { try propertyOrNil(key) }

        func decode<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T {
            try property(key, mayBeOmitted: type is any ExpressibleByNilLiteral.Type).value(type)
        }

        func decodeIfPresent<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T? {
            guard let node = node(key) else { return nil }
            return try T?.decoded(from: decoder.child(node, key: key))
        }

        func nestedContainer<Nested>(
            keyedBy type: Nested.Type, forKey key: Key
        ) throws -> KeyedDecodingContainer<Nested> {
            try property(key).container(keyedBy: type)
        }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try property(key).unkeyedContainer()
        }

        private func node(_ key: Key) -> ValueNode? {
            if let node = nodes[key.stringValue] { return node }
            if decoder.session.mismatch == nil,
                let unknown = names.prefix(64).first(where: {
                    Key(stringValue: $0) == nil && $0 != PathKey.superclass.stringValue
                })
            {
                decoder.session.mismatch = KeyMismatch(unknown: unknown, missing: key.stringValue)
            }
            return nil
        }

        private func property(_ key: Key, mayBeOmitted: @autoclosure () -> Bool = false) throws -> ValueDecoder {
            guard let node = node(key), !node.isOmitted || mayBeOmitted() else {
                throw DecodingError.keyNotFound(key, decoder.context("the property is missing"))
            }
            return try decoder.child(node, key: key)
        }

        private func propertyOrNil(_ key: some CodingKey) throws -> ValueDecoder {
            try decoder.child(nodes[key.stringValue] ?? ValueNode(.optional), key: key)
        }
    }
}
