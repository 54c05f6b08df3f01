import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, EMPTY_BYTES, latin1FromBytes, MemoryBackend } from "@quorate/base";
import { openStore } from "../restore.ts";
import { takeAll, watchOn } from "../testing/stores.ts";
import type { WatchStream } from "./watch-stream.ts";
import { WatchableStore } from "./watchable-store.ts";

function watch(watchable: WatchableStore, key: string): WatchStream {
  const stream = watchable.openStream();
  stream.create(watchOn(key));
  return stream;
}

function receivedKeys(stream: WatchStream): string[] {
  const events = takeAll(stream).flatMap(({ batch }) => batch?.decoded() ?? []);
  return events.map(({ kv }) => latin1FromBytes(kv!.key));
}

describe("mvcc/watches of a large transaction", () => {
  it("omits unwatched changes, and loses none for watchers that come before or during it", (t) => {
    const store = openStore(new MemoryBackend());
    const watchable = new WatchableStore(store);
    const fill = store.write();
    for (let i = 1_000; i < 5_000; i++) fill.put({ key: bytesFromLatin1(`${i}`), value: EMPTY_BYTES, lease: 0n });
    fill.end();
    const committed = t.mock.method(watchable, "committed");

    const early = watch(watchable, "3000");
    const txn = store.write();
    txn.deleteRange({ from: "1", to: "4", single: false });
    const late = ["1000", "3500", "4500"].map((key) => watch(watchable, key));
    watch(watchable, "3600").close();
    txn.deleteRange({ from: "4", to: "5", single: false });
    txn.end();

    assert.equal(committed.mock.calls[0]?.arguments[0]?.length, 1_002);
    assert.deepEqual(watchable.counts, { synced: 1, unsynced: 3, victims: 0 });
    while (!watchable.syncUnsynced());
    assert.deepEqual([early, ...late].map(receivedKeys), [["3000"], ["1000"], ["3500"], ["4500"]]);
  });
});
