import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingRocksStore
import StarlingStorage
import StarlingTestIO
import StarlingTestVectors
import Testing

/// Commands and the files that people have.
@Suite("Files on the command line", .serialized, .timeLimit(.minutes(3)))
struct FileHabitTests {
    private let folder = TemporaryDirectory()

    /// Runs a line of the shell in the folder, with the program as `$0`.
    private func shell(_ line: String) throws -> (status: Int32, output: String) {
        try TestProcess.run(["/bin/sh", "-c", line, LocalClusterTests.executable], in: folder.path)
    }

    /// A mistake in --datadir makes no chain that is whole because it is empty.
    @Test(arguments: [
        "verify", "stats", "prune", "export out", "checkpoint out", "import /nowhere", "import /dev/null",
    ])
    func aMissingChainIsNotMade(_ command: String) throws {
        let (status, output) = try shell("\"$0\" db \(command) --datadir typo")
        #expect(status == 1 && (output.contains("no chain in typo") || command.hasPrefix("import")), "\(output)")
        #expect(folder.names.isEmpty)
    }

    @Test(.enabled(if: TestVectors.isPresent, "no vectors"))
    func blocksByAPipeAndPacked() throws {
        let vectors = try #require(TestVectors.root).appendingPathComponent("02-geth-ethtest").path
        let options = "--genesis \(vectors)/genesis.json --datadir"
        let whole = try shell("gzip -c \(vectors)/chain.rlp | \"$0\" db import - \(options) piped")
        #expect(whole.status == 0 && whole.output.hasPrefix("600 new blocks\nhead 600 "), "\(whole)")
        let back = try shell("\"$0\" db export - \(options) piped | cmp - \(vectors)/chain.rlp")
        #expect(back == (0, "600 blocks\n"))
        // What is there is imported, and the status tells that it isn't all.
        let cut = try shell("head -c 100000 \(vectors)/chain.rlp | \"$0\" db import /dev/stdin \(options) cut")
        #expect(
            cut.status == 1 && cut.output.contains("the file is truncated") && !cut.output.contains("0 new"),
            "\(cut)")
        #expect(try shell("\"$0\" db export x.gz \(options) piped").output.contains("| gzip >"))
        #expect(folder.names == ["cut", "piped"])
    }

    @Test(.enabled(if: TestVectors.isPresent, "no vectors"))
    func aCompressedFileIsReadIfTheParentIgnoresSIGCHLD() throws {
        let vectors = try #require(TestVectors.root).appendingPathComponent("02-geth-ethtest").path
        let command = "env --ignore-signal=CHLD \"$0\" db import - --genesis \(vectors)/genesis.json --datadir data"
        let result = try shell("gzip -c \(vectors)/chain.rlp | \(command)")
        #expect(result.status == 0 && result.output.hasPrefix("600 new blocks"), "\(result)")
    }

    @Test func pruningKeepsAnArchiveUnlessTheUserGivesACount() throws {
        let network = try NetworkDefinition.named("devnet")
        let store = try RocksStore.open(path: folder.path + "/chain", columns: ChainStore.columns)
        var chain = ChainStore(store)
        chain.statesKept = .max
        try StateRetention(chain).set(.max)
        let genesis = try GenesisState.commit(network.genesis, into: chain, networkID: network.networkID)
        var state = try WorldState(after: genesis.hash, in: chain)
        var batch = WriteBatch()
        let head = BlockID(number: 10_000, hash: .emptyCodeHash)
        try chain.put(state.commit(), after: head, parent: genesis.hash, isHead: true, into: &batch)
        try store.write(batch, durable: true)
        store.close()
        let refused = try shell("\"$0\" db prune --datadir . --states 1000")
        #expect(refused.status == 1 && refused.output.contains("add --shrink-state-history"), "\(refused)")
        for (options, oldest) in [("", 0), ("--states 1000 --shrink-state-history", 8_959)] {
            let output = try shell("\"$0\" db prune --datadir . \(options) && \"$0\" db stats --datadir .").output
            #expect(output.contains("with accounts from block \(oldest) on"), "\(output)")
        }
    }

    @Test func newDataDirectoriesArePrivateAndBackupsHaveTheHistoryKey() throws {
        let (status, output) = try shell(
            """
            set -e; umask 022
            "$0" node --datadir node --nodiscover --port 0 --no-http --until-stdin-closes < /dev/null
            mkdir node/history existing; echo secret > node/history/key
            "$0" db backup --datadir node backup; "$0" db checkpoint --datadir node copy
            "$0" db restore --datadir restored backup; "$0" db restore --datadir existing backup
            cmp node/history/key restored/history/key
            echo $(stat -c %a node backup copy restored restored/history/key existing)
            """)
        #expect(status == 0 && output.hasSuffix("700 700 700 700 600 755\n"), "\(output)")
    }

    /// Swift would replace the invalid bytes, and so name another file.
    @Test func namesThatAreNotUTF8() throws {
        let same = try shell(
            "\"$0\" genesis new --validators 0x\(String(repeating: "11", count: 20)) > plain; "
                + "\"$0\" genesis hash plain > one && \"$0\" genesis hash - < plain | cmp - one && rm *")
        #expect(same == (0, ""))
        for command in ["genesis hash ", "node --nodiscover --datadir="] {
            let refused = try shell("\"$0\" \(command)\"$(printf 'k\\374hl')\"")
            #expect(refused.status == 64 && refused.output.contains("argument 3 isn't UTF-8"), "\(refused)")
        }
        #expect(folder.names.isEmpty)
    }

    /// Names in records and files can't move the cursor, turn text around, or make lines of their own.
    @Test func strangersTextIsShown() throws {
        let entry = "$(printf 'a\\033[31m\\342\\200\\256\\nseq 9')=c0"
        let record = try shell(
            "printf \(String(repeating: "11", count: 32)) > key; \"$0\" enr decode $(\"$0\" enr new key --entry \"\(entry)\")"
        )
        #expect(record.output.contains(#"a\u{1b}[31m\u{202e}\nseq 9 0xc0"#), "\(record)")
        let member = #"sed 's/"chainId"/"\\u202e\\u001b[2JBlock": 5, "chainId"/'"#
        let genesis = try shell(
            "\"$0\" genesis new --validators 0x\(String(repeating: "11", count: 20)) | \(member) > g; \"$0\" genesis hash g"
        )
        #expect(
            genesis.status == 0 && genesis.output.contains(#"config.\u{202e}\u{1b}[2JBlock looks like a fork"#),
            "\(genesis)")
        let option = try shell("\"$0\" genesis hash \"$(printf 'x\\033[2J')\"")
        for output in [record.output, genesis.output, option.output] {
            #expect(!output.unicodeScalars.contains { $0 == "\u{1b}" || $0 == "\u{202e}" }, "\(output)")
        }
    }

    @Test func aPackageNamesTheFolderOfItsUser() throws {
        _ = try shell("mkdir -p src/starling && touch src/starling/Package.swift")
        #expect(try shell("\"$0\" new consensus mine --source src/starling").status == 0)
        let manifest = try String(contentsOfFile: folder.path + "/mine/Package.swift", encoding: .utf8)
        #expect(manifest.contains(#"path: "../src/starling""#))
        let none = try shell("\"$0\" new consensus other --source nowhere")
        #expect(none.status == 1 && none.output.contains("nowhere") && !folder.names.contains("other"))
    }

    @Test func aParentPathNamesTheSameTorrentAsTheAbsolutePath() throws {
        let result = try shell(
            """
            mkdir -p data/inner here/data && echo public > data/a && echo private > here/data/a && ln -s ../data/inner here/link
            "$0" torrent create "$PWD/data" --output here/want && cd here || exit
            for path in ../data link/.. ../data/inner/..; do "$0" torrent create $path --output got && cmp want got && rm got || exit; done
            """)
        #expect(result.status == 0, "\(result)")
        #expect(try shell("\"$0\" torrent create '' --output all").output.contains("the path is empty"))
    }

    @Test func dbOpensTheDirectoryOfDev() throws {
        let result = try shell(
            """
            "$0" dev --port 0 --chain-id 77 --datadir d --until-stdin-closes >/dev/null &&
            "$0" db checkpoint --datadir d copy && "$0" db stats --datadir copy &&
            "$0" db verify --datadir d && "$0" db export --format ere --datadir d era
            """)
        #expect(result.status == 0 && result.output.contains("dev, network id 77"), "\(result)")
        #expect(result.output.hasSuffix("\n1 block\n"))
        #expect(try shell("\"$0\" db export --format ere --datadir d -").status == 64)
        #expect(try shell("\"$0\" db export-state --datadir d s").output.contains("use anvil_dumpState"))
    }

    @Test func torrentCommandsNameFilesAndSmallSizes() throws {
        let result = try shell("echo hi >a; \"$0\" torrent create a >link; \"$0\" torrent fetch --list a.torrent")
        #expect(result.output == "Wrote a.torrent.\n      3 B  a\n")
    }

    @Test func remediesUseTheInvokedName() throws {
        let result = try shell(#"ln -s "$0" mine; ./mine clustr; ./mine key show none"#)
        #expect(result.output.contains("'mine cluster'") && result.output.contains("'mine key generate none'"))
    }

    @Test func fishCompletesSubcommandsOfCommandsWithDottedOptions() throws {
        let result = try shell(
            #"""
            "$0" --generate-completion-script fish >script; ln -s "$0" starling
            HOME=$PWD PATH=$PWD:$PATH fish -Nc 'source script; complete -C "starling cluster disrupt par"'
            """#)
        #expect(result.output == "partition\n")
    }

    @Test func bashCompletesSubcommandsAndTheirValues() throws {
        let result = try shell(
            #"""
            touch mine.json5 'mine$(touch ran).json5'
            bash -c 'source <("$0" --generate-completion-script bash)
            for line in "cluster disrupt par" "cluster disrupt isolate 1,val" "cluster up --topology ri" "simulate stead" "simulate mine"; do
                COMP_LINE="$0 $line" COMP_WORDS=("$0" $line) COMPREPLY=()
                COMP_POINT=${#COMP_LINE} COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
                _starling "$0" "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
                echo "${COMPREPLY[@]}"
            done' "$0"
            """#)
        #expect(result.output == "partition\n1,validators\nring\nsteady\nmine.json5\n")
        #expect(!folder.names.contains("ran"))
    }
}
