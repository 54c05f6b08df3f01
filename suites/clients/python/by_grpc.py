"""All features of the Python client `etcd3`, and of its continuation `pyetcd`, which has the same interface.

by_grpc.py MODULE HOST:PORT[,HOST:PORT...]
"""

import importlib
import io
import queue
import sys
import time

from lab import check, error_of, run

MODULE = importlib.import_module(sys.argv[1])
PEERS = {"etcd3": "http://127.0.0.1:1", "pyetcd": "http://127.0.0.1:2"}
"""Each adds another: who joins again within the same second gets the id of the member that was removed, and is refused."""


def shape(found):
    value, meta = found
    return None if meta is None else [meta.key, value, meta.version]


@check
def a_value_is_put_read_replaced_and_deleted(client):
    assert client.get("kv/none") == (None, None)
    client.put("kv/a", "1")
    previous = client.put("kv/a", "2", prev_kv=True)
    assert previous.prev_kv.value == b"1"
    first = shape(client.get("kv/a", serializable=True))
    replaced = [client.replace("kv/a", "2", "3"), client.replace("kv/a", "2", "4")]
    created = [client.put_if_not_exists("kv/a", "5"), client.put_if_not_exists("kv/b", "6")]
    deleted = client.delete("kv/a", prev_kv=True, return_response=True)
    return [first, replaced, created, deleted.deleted, deleted.prev_kvs[0].value, client.delete("kv/a")]


@check
def ranges_are_sorted_limited_and_deleted(client):
    for key, value in [("a", "3"), ("b", "2"), ("c", "1")]:
        client.put(f"many/{key}", value)
    by_value = [shape(found) for found in client.get_prefix("many/", sort_order="ascend", sort_target="value")]
    backwards = [shape(found) for found in client.get_range("many/a", "many/c", sort_order="descend")]
    keys = [shape(found) for found in client.get_prefix("many/", keys_only=True)]
    counts = [client.get_prefix_response("many/").count, len(list(client.get_all())) > 2]
    deleted = [client.delete_prefix("many/").deleted, client.delete_prefix("many/").deleted]
    return [by_value, backwards, keys, counts, deleted]


@check
def a_transaction_takes_a_branch(client):
    tx = client.transactions
    client.put("txn/a", "1")
    yes, answers = client.transaction(
        compare=[tx.value("txn/a") == "1", tx.version("txn/a") > 0, tx.create("txn/none") == 0, tx.mod("txn/a") != 0],
        success=[tx.put("txn/b", "yes"), tx.get("txn/a"), tx.delete("txn/a")],
        failure=[tx.put("txn/b", "no")],
    )
    no, rest = client.transaction(compare=[tx.version("txn/b") > 5], success=[], failure=[tx.get("txn/b")])
    inner = tx.txn(compare=[], success=[tx.put("txn/c", "inner")], failure=[])
    nested, _ = client.transaction(compare=[], success=[inner], failure=[])
    return [yes, shape(answers[1][0]), no, shape(rest[0][0]), nested, client.get("txn/c")[0]]


@check
def a_lease_takes_its_keys_along(client):
    lease = client.lease(60)
    client.put("lease/a", "1", lease=lease)
    seen = [lease.granted_ttl, lease.keys, [answer.TTL for answer in lease.refresh()], lease.remaining_ttl > 0]
    assert client.get_lease_info(lease.id).ID == lease.id
    lease.revoke()
    assert client.get("lease/a") == (None, None)
    named = client.lease(60, lease_id=4711)
    assert named.id == 4711
    again = error_of(client.lease, 60, lease_id=4711)
    client.revoke_lease(4711)
    return [seen, again, error_of(client.revoke_lease, 4711), error_of(client.put, "lease/a", "1", lease=4711)]


@check
def a_lock_is_held_by_one_at_a_time(client):
    lock, other = client.lock("door", ttl=60), client.lock("door", ttl=60)
    assert lock.acquire() and lock.is_acquired()
    assert not other.acquire(timeout=0)
    lock.refresh()
    assert lock.release() and not lock.is_acquired()
    with other:
        assert other.is_acquired()
    assert not other.is_acquired()


@check
def watchers_are_told_of_every_change(client):
    events, cancel = client.watch_prefix("watch/", prev_kv=True)
    called = queue.Queue()
    watch_id = client.add_watch_callback("watch/a", called.put)
    client.put("watch/a", "1")
    client.put("watch/a", "2")
    client.delete("watch/a")
    seen = [next(events) for _ in range(3)]
    cancel()
    told = [event for _ in range(3) for event in called.get(timeout=60).events]
    client.cancel_watch(watch_id)
    first = seen[0].mod_revision
    history, cancel = client.watch("watch/a", start_revision=first)
    assert [next(history).mod_revision - first for _ in range(3)] == [0, 1, 2]
    cancel()
    return [[type(event).__name__, event.key, event.value, event.prev_value] for event in seen] + [len(told)]


@check
def a_watcher_waits_for_one_event(client):
    client.put("once", "1")
    revision = client.get("once")[1].mod_revision
    event = client.watch_once("once", timeout=60, start_revision=revision)
    prefixed = client.watch_prefix_once("onc", timeout=60, start_revision=revision)
    return [event.value, prefixed.value, error_of(client.watch_once, "never", timeout=0.1)]


@check
def history_is_compacted(client):
    client.put("history", "1")
    revision = client.get("history")[1].mod_revision
    client.put("history", "2")
    client.compact(revision + 1, physical=True)
    events, cancel = client.watch("history", start_revision=revision)
    told = error_of(next, events).replace(str(revision + 1), "REVISION")
    cancel()
    return [told, error_of(client.compact, revision)]


def add_member(client, url):
    """Servers refuse it until all members have been connected for 5 s."""
    while True:
        try:
            return client.add_member([url])
        except MODULE.exceptions.ConnectionFailedError:
            time.sleep(0.1)


@check
def members_are_added_changed_and_removed(client):
    before = sorted(member.name for member in client.members)
    added = add_member(client, PEERS[MODULE.__name__])
    added.update(["http://127.0.0.1:3"])
    urls = [list(member.peer_urls) for member in client.members if member.id == added.id]
    added.remove()
    return [before, urls, sorted(member.name for member in client.members), error_of(client.remove_member, 4711)]


@check
def alarms_are_raised_and_disarmed(client):
    [raised] = client.create_alarm()
    assert raised.member_id == 0
    refused = error_of(client.put, "alarm", "1")
    listed = len(list(client.list_alarms()))
    client.disarm_alarm()
    client.put("alarm", "1")
    return [refused, listed, len(list(client.list_alarms()))]


@check
def the_server_is_looked_after(client):
    status = client.status()
    assert status.leader.id in [member.id for member in client.members]
    assert status.db_size > 0 and status.raft_index > 0 and client.hash() > 0
    image = io.BytesIO()
    client.snapshot(image)
    assert len(image.getvalue()) % 512 == 32, "pages, and their digest"
    client.defragment()
    return status.version


if __name__ == "__main__":
    host, port = sys.argv[2].split(",")[0].split(":")
    run(MODULE.client(host, int(port), timeout=60))
