package import StarlingNodeRecord
import StarlingPrimitives
package import StarlingTopics

extension NodeContact {
    package init(_ contact: MeshContact) {
        self.init(publicKey: contact.publicKey, ip: contact.endpoint.ip, udpPort: 0, tcpPort: contact.endpoint.port)
    }
}
