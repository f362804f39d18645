import Synchronization

/// The state that a server's methods share, such as caches and filters: one object of each type, created on first use.
///
/// The modules that define the methods own these types, and expose each as a property of `RPCContext`.
package final class ServerState: Sendable {
    private let objects: Mutex<[ObjectIdentifier: any AnyObject & Sendable]> = Mutex([:])

    /// Returns the server's object of a type; nil if it hasn't been created.
    package func find<Object: AnyObject & Sendable>(_ type: Object.Type) -> Object? {
        objects.withLock { $0[ObjectIdentifier(type)] } as? Object
    }

    /// Returns the server's object of a type. `create` runs at most once, and must not use this state.
    @discardableResult
    package func object<Object: AnyObject & Sendable>(_ create: () -> Object) -> Object {
        objects.withLock { objects in
            if let object = objects[ObjectIdentifier(Object.self)] as? Object { return object }
            let object: Object = create()
            objects[ObjectIdentifier(Object.self)] = object
            return object
        }
    }
}
