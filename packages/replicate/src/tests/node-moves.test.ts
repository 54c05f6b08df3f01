/** Replicas move one at a time, over real sockets. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createCertificateAuthority, freePort } from "@quorate/testkit";
import { type HttpTransportOptions, httpTransport, memoryStorage, type Replica, startReplica } from "../library.ts";

const IDS = [1, 2, 3];

describe("replicate/node-moves", () => {
  it("changes to new ports and then to https, while no command fails at the others", async (t) => {
    const issuer = createCertificateAuthority("ca");
    const tls = { ...issuer.issue("replica"), ca: issuer.ca };
    const members: Record<number, string> = {};
    for (const id of IDS) members[id] = `http://127.0.0.1:${await freePort()}`;
    const storages = IDS.map(() => memoryStorage());
    const running = new Map<number, Replica<number>>();
    t.after(() => Promise.all([...running.values()].map((replica) => replica.stop())));
    const start = async (id: number, options: HttpTransportOptions) => {
      let count = 0;
      const machine = {
        apply: () => ++count,
        snapshot: () => Buffer.from(`${count}`),
        restore: (bytes: Uint8Array) => (count = Number(`${Buffer.from(bytes)}`)),
      };
      const ports = { storage: storages[id - 1]!, transport: httpTransport(options) };
      running.set(id, await startReplica({ id, members, machine, snapshotEvery: 6, timeoutMs: 60_000, ...ports }));
    };
    let acknowledged = 0;
    const propose = (replica: Replica<number>) => replica.propose(new Uint8Array(1)).then(() => acknowledged++);
    const move = async (id: number, url: string, options: HttpTransportOptions) => {
      const mover = running.get(id)!;
      await mover.transferLeadership(id);
      running.delete(id);
      const others = [...running.values()];
      let isMoving = true;
      const writing = Promise.all(
        others.map(async (replica) => {
          while (isMoving) await propose(replica);
        }),
      );
      await mover.stop();
      members[id] = url;
      for (const replica of others) await replica.setUrls(members);
      // After these it needs a snapshot, which arrives only at its right URL.
      for (let n = 0; n < 20; n++) await propose(others[0]!);
      await start(id, options);
      await running.get(id)!.read();
      isMoving = false;
      await writing;
    };
    for (const id of IDS) await start(id, {});
    const one = running.get(1)!;
    // A replica learns the members from its log.
    await one.read();
    await assert.rejects(one.setUrls({ 2: "http://127.0.0.1:1", 3: "https://127.0.0.1:1" }), /needs certificates/);
    await assert.rejects(one.setUrls({ 2: members[3]! }), /which member 3 has/);
    await assert.rejects(one.setUrls(new Map([[2, members[2]]])), /not a Map/);
    assert.deepEqual(one.status()?.members, members);
    for (const id of IDS) await move(id, `http://127.0.0.1:${await freePort()}`, { tls, allowHttp: true });
    for (const id of IDS) await move(id, members[id]!.replace("http", "https"), { tls });
    for (const replica of running.values()) {
      assert.deepEqual(replica.status()?.members, members);
      assert.equal(await replica.propose(new Uint8Array(1)), ++acknowledged);
    }
  });
});
