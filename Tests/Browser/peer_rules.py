"""Checks the browser peer's consensus rules and header sync on chains that no honest node would serve."""

from sealing import addresses, clique, qbft

# Adds headers to a chain that starts at the first one. Returns the head and its validators, or the first error.
VERIFY = """
    const [{ HeaderChain }, { createSuite }, { decode }, { fromHex }] = await Promise.all(
        ["chain", "suite", "rlp", "bytes"].map((name) => import(`/${name}.js`)));
    try {
        const chain = new HeaderChain(createSuite(), consensus);
        const [first, ...others] = headers.map((header) => chain.parse(decode(fromHex(header))));
        chain.trust(first, { hash });
        for (const header of others) if (!chain.add(header)) return "unknown parent";
        return [chain.head.hash, chain.validators];
    } catch (error) {
        return error.message;
    }"""

# Syncs with a mock node that has one chain and then another. Returns the head after each.
REORG = """
    const [{ HeaderChain }, { Follower }, { createSuite }, { decode }, { fromHex }] = await Promise.all(
        ["chain", "follower", "suite", "rlp", "bytes"].map((name) => import(`/${name}.js`)));
    const chain = new HeaderChain(createSuite(), { name: "clique", period: 1, epoch: 30000 });
    const heads = [];
    for (const branch of branches) {
        const items = branch.map((header) => decode(fromHex(header)));
        const eth = {
            status: async () => chain.parse(items.at(-1)),
            headers: async (start, limit) => items.slice(typeof start === "string" ? 0 : start).slice(0, limit),
        };
        await new Follower(eth, chain, () => {}).catchUp({ hash: chain.parse(items[0]).hash });
        heads.push(chain.head.hash);
    }
    return heads;"""

# Takes a checkpoint after each header, and verifies the rest of the chain from it. Returns the results as VERIFY does.
RESUME = """
    const [{ HeaderChain }, { createSuite }, { decode }, { fromHex }] = await Promise.all(
        ["chain", "suite", "rlp", "bytes"].map((name) => import(`/${name}.js`)));
    const create = () => new HeaderChain(createSuite(), { name, period: 1, epoch: 30000 });
    const chain = create();
    const parsed = headers.map((header) => chain.parse(decode(fromHex(header))));
    chain.trust(parsed[0], parsed[0]);
    return parsed.map((header) => {
        chain.add(header);
        const [checkpoint, resumed] = [JSON.parse(JSON.stringify(chain.checkpoint)), create()];
        resumed.trust(parsed[checkpoint.number], checkpoint);
        for (const next of parsed.slice(checkpoint.number)) resumed.add(next);
        return [resumed.head.hash, resumed.validators];
    });"""

# From the test cases of EIP-225: the initial signers, the blocks, and the final signers or an error. The epoch is 3 if a block has a *.
CLIQUE_VOTES = [
    ("A", "A+B B A+C", "AB"),
    ("AB", "A+C B+C A+D B+D C A+E B+E", "ABCD"),
    ("AB", "A-B", "AB"),
    ("AB", "A-B B-B", "A"),
    ("ABCD", "A-C B-C", "ABCD"),
    ("AB", "A+C B A+C B A+C", "AB"),
    ("ABC", "C-B A-C B-C A-B", "AB"),
    ("ABCD", "A-C B C A-D B-C C A B-D C-D", "ABC"),
    ("ABCD", "A-C B C A-D B-C C A B-D C-D A C+C", "AB"),
    ("ABCD", "A-C B C A-D B-C C A B-D C-D A B+C", "ABC"),
    ("ABCDE", "A+F B+F C+F D-F E-F B-F C-F D+F E+F B-A C-A D-A B+F", "BCDEF"),
    ("AB", "A+C B A* B+C", "AB"),
    ("A", "B", "not sealed by an authorized signer"),
    ("AB", "A A", "signed too recently"),
    ("ABC", "A B A* A", "signed too recently"),
]


def verify(tab, name, headers, epoch=30000, trusted=None, transitions=()):
    consensus = {"name": name, "period": 1, "epoch": epoch, "transitions": list(transitions)}
    return tab.run(VERIFY, consensus=consensus, headers=[header.encoded for header in headers], hash=hex_hash(trusted or headers[0]))


def hex_hash(header):
    return "0x" + header.hash.hex()


def check_resumption(tab, name, headers, validators):
    """A checkpoint keeps the pending votes."""
    results = tab.run(RESUME, name=name, headers=[header.encoded for header in headers])
    assert results == [[hex_hash(headers[-1]), addresses(validators)]] * len(headers), results


def check_clique_votes(tab):
    for initial, blocks, expected in CLIQUE_VOTES:
        epoch = 3 if "*" in blocks else 30000
        headers, signers = [clique(None, "", listed=initial)], addresses(initial)
        for number, block in enumerate(blocks.split(), 1):
            difficulty = 2 if [signers[number % len(signers)]] == addresses(block[0]) else 1
            listed = initial if "*" in block else ""
            headers.append(clique(headers[-1], block[0], difficulty, block[1:].strip("*"), listed))
            result = verify(tab, "clique", headers, epoch)
            signers = result[1] if isinstance(result, list) else signers
        if expected.isupper():
            assert result == [hex_hash(headers[-1]), addresses(expected)], (blocks, result)
            if len(initial) <= 2 and "*" not in blocks:
                check_resumption(tab, "clique", headers, expected)
        else:
            assert f"block {number} was rejected" in result and expected in result, (blocks, result)


def check_clique(tab):
    genesis = clique(None, "", listed="ABC")
    for header, reason in [
        (clique(genesis, "B", 1), "difficulty doesn't match"),
        (clique(genesis, "A", 2), "difficulty doesn't match"),
        (clique(genesis, "", 1), "not sealed by an authorized signer"),
        (clique(genesis, "B", 2, listed="ABCD"), "signer list is wrong"),
        (clique(genesis, "B", 2, timestamp=0), "timestamp is too early"),
        (clique(genesis, "B", 2, number=4), "number doesn't follow"),
    ]:
        assert reason in (result := verify(tab, "clique", [genesis, header])), (reason, result)
    assert "signer list is wrong" in verify(tab, "clique", [genesis, clique(genesis, "B", 2, listed="BD")], epoch=1)
    assert "not the trusted hash" in verify(tab, "clique", [clique(None, "", listed="D")], trusted=genesis)
    assert "consensus is ibft2" in verify(tab, "ibft2", [genesis])

    # Three blocks out of turn lose against two in turn, and don't replace them later.
    light, heavy = [genesis], [genesis]
    for signer in "ABC":
        light.append(clique(light[-1], signer, 1))
    for signer in "BC":
        heavy.append(clique(heavy[-1], signer, 2))
    heads = tab.run(REORG, branches=[[header.encoded for header in branch] for branch in (light, heavy, light)])
    assert heads == [hex_hash(light[-1]), hex_hash(heavy[-1]), hex_hash(heavy[-1])], heads


def check_qbft(tab):
    genesis = qbft(None, "ABCD")
    first = qbft(genesis, "ABCD", "ABC", vote="+E", round_number=2)
    for header, reason in [
        (qbft(genesis, "ABCD", "AB"), "has 2 commit seals, and needs 3"),
        (qbft(genesis, "ABCD", "ABB"), "repeated or not from a validator"),
        (qbft(genesis, "ABCD", "ABE"), "repeated or not from a validator"),
        (first._replace(fields=first.fields | {"stateRoot": bytes(32)}), "repeated or not from a validator"),
        (qbft(genesis, "ABC", "ABC"), "validator list is wrong"),
        (qbft(genesis, "ABCD", "ABC", proposer="E"), "proposer is not a validator"),
    ]:
        assert reason in (result := verify(tab, "qbft", [genesis, header])), (reason, result)
    assert "conflicts with a final block" in verify(tab, "qbft", [genesis, first, qbft(genesis, "ABCD", "BCD")])
    assert "contract-based validator selection" in verify(tab, "qbft", [qbft(None, "")])

    recovered = [genesis, first, qbft(first, "F", "F", "F")]
    change = {"block": 2, "validators": addresses("F")}
    assert verify(tab, "qbft", recovered, transitions=[change]) == [hex_hash(recovered[-1]), addresses("F")]
    assert "too early" in verify(tab, "qbft", recovered, transitions=[change | {"blockperiodseconds": 2}])

    headers = [genesis, first]
    for proposer in "BC":
        headers.append(qbft(headers[-1], "ABCD", "BCD", proposer, "+E"))
    assert verify(tab, "qbft", headers) == [hex_hash(headers[-1]), addresses("ABCDE")]
    assert verify(tab, "qbft", headers, epoch=2) == [hex_hash(headers[-1]), addresses("ABCD")], "votes expire at an epoch block"
    assert "needs 4" in verify(tab, "qbft", [*headers, qbft(headers[-1], "ABCDE", "ABC")])
    for proposer in "BCE":
        headers.append(qbft(headers[-1], "ABCDE", "BCDE", proposer, "-A"))
    assert verify(tab, "qbft", headers) == [hex_hash(headers[-1]), addresses("BCDE")]
    check_resumption(tab, "qbft", headers, "BCDE")
