import StarlingEthCrypto
import StarlingNodeLists
import StarlingNodeRecord
import StarlingTestVectors
import Testing

@Suite("Node lists (EIP-1459)")
struct NodeListTests {
    /// The zone of EIP-1459's example. The key that the text prints doesn't fit its signature; this one does.
    static let url = "enrtree://AKPYQIUQIL7PSIACI32J7FGZW56E5FKHEFCCOFHILBIMW3M6LWXS2@nodes.example.org"
    static let zone = """
        $ORIGIN nodes.example.org.
        @ 86900 IN TXT "enrtree-root:v1 e=JWXYDBPXYWG6FX3GMDIBFA6CJ4 l=C7HRFPF3BLGF3YR4DY5KX3SMBE seq=1 sig=o908WmNp7LibOfPsr4btQwatZJ5URBr2ZAuxvK4UWHlsB9sUOTJQaGAlLPVAhM__XJesCHxLISo94z5Z2a463gA"
        C7HRFPF3BLGF3YR4DY5KX3SMBE 86900 IN TXT "enrtree://AM5FCQLWIZX2QFPNJAP7VUERCCRNGRHWZG3YYHIUV7BVDQ5FDPRT2@morenodes.example.org"
        JWXYDBPXYWG6FX3GMDIBFA6CJ4 86900 IN TXT "enrtree-branch:2XS2367YHAXJFGLZHVAWLQD4ZY,H4FHT4B454P6UXFD7JCYQ5PWDY,MHTDO6TMUBRIA2XWG5LUDACK24"
        2XS2367YHAXJFGLZHVAWLQD4ZY 86900 IN TXT "enr:-HW4QOFzoVLaFJnNhbgMoDXPnOvcdVuj7pDpqRvh6BRDO68aVi5ZcjB3vzQRZH2IcLBGHzo8uUN3snqmgTiE56CH3AMBgmlkgnY0iXNlY3AyNTZrMaECC2_24YYkYHEgdzxlSNKQEnHhuNAbNlMlWJxrJxbAFvA"
        H4FHT4B454P6UXFD7JCYQ5PWDY 86900 IN TXT "enr:-HW4QAggRauloj2SDLtIHN1XBkvhFZ1vtf1raYQp9TBW2RD5EEawDzbtSmlXUfnaHcvwOizhVYLtr7e6vw7NAf6mTuoCgmlkgnY0iXNlY3AyNTZrMaECjrXI8TLNXU0f8cthpAMxEshUyQlK-AM0PW2wfrnacNI"
        MHTDO6TMUBRIA2XWG5LUDACK24 86900 IN TXT "enr:-HW4QLAYqmrwllBEnzWWs7I5Ev2IAs7x_dZlbYdRdMUx5EyKHDXp7AV5CkuPGUPdvbv1_Ms1CPfhcGCvSElSosZmyoqAgmlkgnY0iXNlY3AyNTZrMaECriawHKWdDRk2xeZkrOXBQ0dfMFLHY4eENZwdufn1S1o"
        """

    @Test("The example zone of EIP-1459 is valid, and each change of it is found")
    func example() throws {
        let url = try NodeListURL(Self.url)
        #expect("\(url)" == Self.url)
        let texts = NodeList.texts(inZone: Self.zone)
        let list = try NodeList(url, verifying: texts)
        #expect(list.records.count == 3 && list.links.count == 1 && list.sequence == 1)
        for name in texts.keys {
            var missing = texts
            missing[name] = nil
            #expect(throws: NodeListError.self) { try NodeList(url, verifying: missing) }
            var changed = texts
            changed[name]?.append("A")
            #expect(throws: NodeListError.self) { try NodeList(url, verifying: changed) }
        }
        let other = try NodeListURL(
            publicKey: PrivateKey(hex: String(repeating: "5a", count: 32)).publicKey, domain: url.domain)
        #expect(throws: NodeListError.wrongSignature(domain: url.domain)) { try NodeList(other, verifying: texts) }
    }

    @Test("A signed list reads back from its zone file")
    func signing() throws {
        let texts = NodeList.texts(inZone: Self.zone)
        let example = try NodeList(NodeListURL(Self.url), verifying: texts)
        let key = try PrivateKey(hex: String(repeating: "5a", count: 32))
        let list = try NodeList(
            of: example.records + example.records, links: example.links, domain: "Nodes.Example.com", sequence: 7,
            signedBy: key)
        let read = try NodeList(list.url, verifying: NodeList.texts(inZone: list.zone(ttl: 3600)))
        #expect(read.records == example.records && read.links == example.links && read.sequence == 7)
        let whole = list.zone(ttl: 3600, nameServer: "ns.example.net")
        #expect(whole.contains("@ 3600 IN SOA ns.example.net. hostmaster.nodes.example.com. 7 3600 600 1209600 120\n"))
        #expect(NodeList.texts(inZone: whole) == NodeList.texts(inZone: list.zone(ttl: 3600)))
        let empty = try NodeList(of: [], domain: "example.com", sequence: 1, signedBy: key)
        #expect(try NodeList(empty.url, verifying: empty.texts).records.isEmpty)
    }

    @Test(
        "URLs that aren't",
        arguments: [
            "", "enrtree://", "enrtree://@example.org", "enrtree://AM5F@example.org",
            "enrtree://AKPYQIUQIL7PSIACI32J7FGZW56E5FKHEFCCOFHILBIMW3M6LWXS2@",
            "enrtree://AKPYQIUQIL7PSIACI32J7FGZW56E5FKHEFCCOFHILBIMW3M6LWXS2@a..b",
            "enrtree://AKPYQIUQIL7PSIACI32J7FGZW56E5FKHEFCCOFHILBIMW3M6LWXS2@a b",
            "enode://AKPYQIUQIL7PSIACI32J7FGZW56E5FKHEFCCOFHILBIMW3M6LWXS2@example.org",
        ])
    func malformedURL(text: String) { #expect(throws: NodeListError.self) { try NodeListURL(text) } }

    @Test(
        "Lists of live networks are valid", .enabled(if: TestVectors.isPresent, "no vectors"))
    func liveLists() throws {
        var checked = 0
        for file in try TestVectors.files(in: "07-discovery/dns-trees") {
            let json = try TestVectors.json(file)
            guard let url = json["url"]?.string, let members = json["txt"]?.object, json["truncated"] == nil else {
                continue
            }
            let list = try NodeList(NodeListURL(url), verifying: members.compactMapValues(\.string))
            #expect(list.records.count == json["nodes"]?.int, "\(file)")
            checked += 1
        }
        #expect(checked >= 4)
    }
}
