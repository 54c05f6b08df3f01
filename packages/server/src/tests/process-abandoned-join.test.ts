/** --join --replace while a learner is in the way. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { describe, it } from "node:test";
import { createClient } from "@quorate/client";
import { ETCD_RELEASES, LabCluster, LabMember, newPlace } from "@quorate/harness";
import { freePort } from "@quorate/testkit";

describe("server/process-abandoned-join", () => {
  const etcd = ETCD_RELEASES[0]!;
  const cases = [
    ["never started", { program: undefined, skip: false }],
    ["started and died", { program: undefined, skip: false }],
    ["started and died", etcd],
    ["received nothing and died", { program: undefined, skip: false }],
    ["received nothing and died", etcd],
  ] as const;
  for (const [fate, { program, skip }] of cases) {
    it(`removes a learner that ${fate}, beside ${program ? "etcd" : "Quorate"}`, { skip }, async (t) => {
      const cluster = await LabCluster.startFor(t, {
        size: 3,
        ...(program ? { mode: "spawned", program } : { mode: "inside" }),
      });
      const [first, second, lost] = cluster.members as [LabMember, LabMember, LabMember];
      await Promise.all(cluster.members.map((member) => member.logged("ready to serve client requests")));
      const endpoints = [first, second].map(({ place }) => `127.0.0.1:${place.clientPort}`);
      const db = createClient({ endpoints, sync: false, timeoutMs: 60_000 });
      t.after(() => db.close());
      const roles = async (): Promise<string[]> =>
        (await db.cluster.members()).map(({ name, isLearner }) => `${name} ${isLearner ? "learner" : "voter"}`).sort();
      const flags = [`--join=${endpoints.join()}`, "--join-learner-timeout=5s"];
      const joiner = new LabMember(await newPlace(cluster.root, "m4"), "spawned");
      const successor = new LabMember(lost.place, "spawned", undefined, { logFile: `${cluster.root}/successor.log` });
      cluster.members.push(joiner, successor);
      const standingUrl = `http://127.0.0.1:${await freePort()}`;
      const standing = await cluster.wait("a learner is added by hand", () =>
        db.cluster.add([standingUrl], { learner: true }).catch(() => undefined),
      );

      // With its port taken, the joiner is added, and exits before it has received anything.
      await joiner.start(flags);
      await joiner.logged("too many learner members");
      const squatter = createServer().listen(joiner.place.clientPort, "127.0.0.1").unref();
      await once(squatter, "listening");
      await db.cluster.remove(standing.member.id);
      assert.deepEqual(await joiner.ended(), { code: 1, signal: null });
      await once(squatter.close(), "close");
      if (fate === "started and died") {
        // Its endpoint is wrong, so it cannot promote itself.
        await joiner.start([`--join=127.0.0.1:${await freePort()}`]);
        await joiner.loggedReady();
      } else if (fate === "received nothing and died") {
        // It knows no peer and is not reachable, so only its lease shows that it is alive.
        writeFileSync(`${joiner.place.dataDir}/member/joining.json`, "[]");
        await joiner.start([...flags, `--listen-peer-urls=http://127.0.0.1:${await freePort()}`]);
        await joiner.waitAlive("it runs", () => joiner.process.output().includes("starting local member") || undefined);
      }

      await lost.stop();
      rmSync(lost.place.dataDir, { recursive: true });
      await successor.start([...flags, "--replace"]);
      if (fate !== "never started") {
        // The line is repeated after ten seconds, which is longer than the timeout.
        await successor.wait("it keeps waiting", () => successor.log.split("is joining").length > 2 || undefined);
        const learner = fate === "started and died" ? "m4 learner" : " learner";
        assert.deepEqual(await roles(), ["m1 voter", "m2 voter", "m3 voter", learner].sort());
        await joiner.kill();
      }
      await successor.logged("joined the cluster as a voter");
      assert.deepEqual(await roles(), ["m1 voter", "m2 voter", "m3 voter"]);
      assert.match(successor.log, /removed the learner of an abandoned join[\s\S]*removed the member that this one/);
      assert.deepEqual(await db.leases.list(), []);
    });
  }
});
