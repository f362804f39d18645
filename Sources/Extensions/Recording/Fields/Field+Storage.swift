import StarlingKeyValue

extension StorageError: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .locked(let path): out.byte(0).put(path)
        case .diskFull(let reason): out.byte(1).put(reason)
        case .closed: out.byte(2)
        case .damaged(let reason): out.byte(3).put(reason)
        case .notWritable(let path, let reason): out.byte(4).put(path).put(reason)
        case .failed(let reason): out.byte(5).put(reason)
        case .malformedRecord(let column, let key, let reason): out.byte(6).put(column.name).bytes(key).put(reason)
        case .unknownColumn(let name): out.byte(7).put(name)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .locked(path: fields.take())
        case 1: try .diskFull(reason: fields.take())
        case 2: .closed
        case 3: try .damaged(reason: fields.take())
        case 4: try .notWritable(path: fields.take(), reason: fields.take())
        case 5: try .failed(reason: fields.take())
        case 6: try .malformedRecord(Column(fields.take()), key: fields.bytes(), reason: fields.take())
        case 7: try .unknownColumn(fields.take())
        default: throw MalformedField()
        }
    }
}
