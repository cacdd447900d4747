"""Checks of the two Python clients: python checks.py SUITE PD_ADDRESS. The keys k100 and k200 start regions."""

import os
import sys

PAIRS = {b"k%03d" % index: b"v" * (index + 1) for index in range(300)}


def expect(name, actual, expected):
    if actual == expected:
        print(f"pass {name}")
    else:
        print(f"fail {name}: expected {expected!r:.200}, got {actual!r:.200}")


def tikv_python(pd):
    import tikv

    with tikv.RawClient(pd, atomic=True) as db:
        db.put_many(PAIRS)
        expect("get", [db.get(b"k000"), db.get(b"none")], [b"v", None])
        expect("batch-get", db.get_many([*PAIRS, b"none"]), PAIRS)
        expect("scan", list(db.scan(prefix=b"k")), list(PAIRS.items()))
        expect("reverse-scan", list(db.scan_keys(prefix=b"k", reverse=True)), list(reversed(PAIRS)))
        expect("checksum", db.checksum(prefix=b"k").size, sum(len(key + value) for key, value in PAIRS.items()))

        swaps = [tuple(db.compare_and_swap(b"cas", None, value)) for value in (b"1", b"2")]
        expect("compare-and-swap", swaps, [(True, None), (False, b"1")])
        db.put(b"session", b"v", ttl=3600)
        expect("ttl", [0 < db.ttl(b"session") <= 3600, db.ttl(b"k000")], [True, None])

    with tikv.RawClient(pd) as db:
        db.delete(b"k000")
        db.delete_range(b"k002", b"k299")
        expect("delete", list(db.scan_keys(prefix=b"k")), [b"k001", b"k299"])


def tikv_client_raw(pd):
    from tikv_client import RawClient

    db = RawClient.connect([pd])
    db.batch_put(PAIRS)
    expect("get", [db.get(b"k000"), db.get(b"none")], [b"v", None])
    expect("batch-get", dict(db.batch_get([*PAIRS, b"none"])), PAIRS)
    expect("scan", dict(db.scan(b"k", b"l", len(PAIRS))), PAIRS)

    db.delete(b"k000")
    db.delete_range(b"k002", b"k299")
    expect("delete", sorted(dict(db.batch_get(list(PAIRS)))), [b"k001", b"k299"])


def tikv_client_txn(pd):
    from tikv_client import TransactionClient

    db = TransactionClient.connect([pd])
    latest = lambda: db.snapshot(db.current_timestamp(), pessimistic=False)
    txn = db.begin()
    for key, value in PAIRS.items():
        txn.put(key, value)
    txn.commit()
    before = latest()
    expect("batch-get", dict(before.batch_get(list(PAIRS))), PAIRS)
    expect("scan", dict(latest().scan(b"k", b"l", 1000)), PAIRS)

    loser, winner = db.begin(), db.begin(pessimistic=True)
    winner.put(b"k000", winner.get_for_update(b"k000") + b"!")
    winner.delete(b"k299")
    winner.commit()
    loser.put(b"k000", b"lost")
    try:
        outcome = loser.commit()
    except Exception as error:
        outcome = "conflict" if "WriteConflict" in str(error) else error
    expect("conflict", outcome, "conflict")
    expect("pessimistic", [latest().get(b"k000"), latest().get(b"k299")], [b"v!", None])
    expect("old-snapshot", before.scan(b"k000", b"k001", 1), [(b"k000", b"v")])


SUITES = {"tikv-python": tikv_python, "tikv-client-raw": tikv_client_raw, "tikv-client-txn": tikv_client_txn}
SUITES[sys.argv[1]](sys.argv[2])

# A process that has used tikv-client sometimes fails while the interpreter shuts down.
sys.stdout.flush()
os._exit(0)
