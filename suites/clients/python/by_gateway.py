"""All features of the Python client `etcd3gw`, which speaks the JSON gateway.

by_gateway.py HOST:PORT[,HOST:PORT...]
"""

import sys

from etcd3gw.client import Etcd3Client

from lab import check, error_of, run


@check
def values_are_put_read_replaced_and_deleted(client):
    seen = [client.get("gw/a"), client.create("gw/a", "1"), client.create("gw/a", "2"), client.put("gw/b", b"\x00\xff")]
    seen += [client.replace("gw/a", "1", "3"), client.replace("gw/a", "1", "4"), client.get("gw/a"), client.get("gw/b")]
    [(value, meta)] = client.get("gw/a", metadata=True)
    by_prefix = [value for value, _ in client.get_prefix("gw/", sort_order="descend", sort_target="key")]
    assert any(meta["key"] == b"gw/a" for _, meta in client.get_all())
    seen += [value, meta["key"], meta["version"], by_prefix]
    return seen + [client.delete("gw/a"), client.delete("gw/a"), client.delete_prefix("gw/"), client.get_prefix("gw/")]


@check
def a_lease_takes_its_keys_along(client):
    lease = client.lease(60)
    client.put("gw/lease", "1", lease=lease)
    seen = [lease.refresh(), lease.ttl() > 0, lease.keys(), lease.revoke(), client.get("gw/lease")]
    return seen + [lease.refresh(), error_of(lease.revoke), error_of(client.put, "gw/lease", "1", lease=lease)]


@check
def a_lock_is_held_by_one_at_a_time(client):
    lock, other = client.lock("gw"), client.lock("gw")
    seen = [lock.acquire(), other.acquire(), lock.is_acquired(), lock.refresh(), other.release(), lock.release()]
    with other:
        return seen + [other.is_acquired(), lock.is_acquired()]


@check
def watchers_are_told_of_every_change(client):
    events, cancel = client.watch_prefix("gw/watch", prev_kv=True)
    client.put("gw/watch", "1")
    client.put("gw/watch", "2")
    client.delete("gw/watch")
    seen = [next(events) for _ in range(3)]
    cancel()
    revision = int(seen[0]["kv"]["mod_revision"])
    event = client.watch_once("gw/watch", timeout=60, start_revision=revision)
    assert int(event["kv"]["mod_revision"]) == revision
    told = [[event.get("type"), event["kv"].get("value"), event.get("prev_kv", {}).get("value")] for event in seen]
    return told + [error_of(client.watch_once, "gw/never", timeout=0.1)]


@check
def a_watcher_gets_large_values(client):
    client.put("gw/large", "first")
    revision = int(client.get("gw/large", metadata=True)[0][1]["mod_revision"])
    events, cancel = client.watch("gw/large", start_revision=revision + 1)
    sizes = [50_000, 1, 1_000_000]
    for size in sizes:
        client.put("gw/large", "v" * size)
    seen = [len(next(events)["kv"]["value"]) for _ in sizes]
    cancel()
    assert seen == sizes
    return seen


@check
def the_server_tells_of_itself(client):
    status = client.status()
    members = client.members()
    assert status["leader"] in [member["ID"] for member in members]
    # Quorate shows these two whatever version it claims.
    fields = sorted(set(status) - {"dbSizeQuota", "storageVersion"})
    return [status["version"], fields, sorted(member["name"] for member in members), client.api_path]


@check
def what_is_wrong_is_an_error(client):
    wrong = {"compare": [{"key": "not base64!"}]}
    return [error_of(client.transaction, wrong), error_of(client.post, client.get_url("/kv/nothing"), json={})]


if __name__ == "__main__":
    address, port = sys.argv[1].split(",")[0].split(":")
    run(Etcd3Client(host=address, port=int(port), timeout=60))
