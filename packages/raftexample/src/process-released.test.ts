/** The example can open the data directories of its released versions. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import {
  freePort,
  MEMBER_MAIN,
  releasedVersions,
  request,
  spawnNode,
  tempFolder,
  unpackReleased,
  waitUntil,
} from "@quorate/testkit";

/** The writes before it was stopped: `value I` under `key(I mod 25)`. */
const WRITES = 70;
const KEYS = 25;

describe("raftexample/released data", () => {
  for (const version of releasedVersions("example")) {
    it(`opens the data of ${version}, and accepts new writes`, async (t) => {
      const root = tempFolder();
      const dataDir = join(unpackReleased("example", version, root), "example");
      const api = await freePort();
      const cluster = `http://127.0.0.1:${await freePort()}`;
      const flags = ["--id", "1", "--cluster", cluster, "--port", `${api}`, "--data-dir", dataDir];
      const member = spawnNode([MEMBER_MAIN, ...flags], join(root, "log"));
      t.after(() => member.stop("SIGKILL"));
      await waitUntil("it writes", 30_000, async () => {
        const reply = await request(api, "PUT", "/after", { body: "the upgrade" }).catch(() => undefined);
        return reply?.status === 204 ? true : undefined;
      });
      for (let i = WRITES - KEYS + 1; i <= WRITES; i++) {
        const { body } = await request(api, "GET", `/key${i % KEYS}`);
        assert.equal(body, `value ${i}`);
      }
    });
  }
});
