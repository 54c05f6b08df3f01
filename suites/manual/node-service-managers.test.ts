/**
 * The examples of docs/guides/migrate.md for systemd and Docker. No service manager runs here: each test starts the
 * command that the manager would start, in a data directory that etcd has left.
 */

import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { basename, delimiter, dirname, join } from "node:path";
import { describe, it } from "node:test";
import { decodeUtf8 } from "@quorate/base";
import { get, initialCluster, LabMember, newPlace, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { etcdBinary, examplesRunBy, skipWithoutEtcd, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";

const env = { PATH: [join(ROOT, "bin"), dirname(process.execPath), process.env["PATH"]].join(delimiter) };

/** By the language of the example. `dataDir` stands for the volume. */
const COMMANDS: Record<string, (text: string, dataDir: string) => string[]> = {
  ini(text) {
    const [reset, command] = [...text.matchAll(/^ExecStart=(.*)/gm)].map(([, value]) => value);
    assert.equal(reset, "", "systemd refuses a second command unless the first is removed");
    return [basename(command!)];
  },
  sh(text, dataDir) {
    const [, mount, args] = /^docker run .*--volume \S+:(\S+) quorate:\S+ etcd (.*)/m.exec(
      text.replaceAll(/\\\n */g, ""),
    )!;
    const etcd = join(tempFolder(), "etcd");
    symlinkSync(join(ROOT, "bin/installed.cjs"), etcd);
    return [etcd, ...args!.replaceAll(mount!, dataDir).split(" ")];
  },
};

describe("suites/manual/service-managers", () => {
  for (const { page, line, language, text } of examplesRunBy("suites/manual/node-service-managers.test.ts")) {
    it(`${page}:${line} starts Quorate on etcd's data`, { skip: skipWithoutEtcd() }, async (t) => {
      const place = await newPlace(tempFolder(), "m1");
      const etcd = new LabMember(place, "spawned", [etcdBinary()!]);
      const quorate = new LabMember(place, "spawned", COMMANDS[language]!(text, place.dataDir), { spawn: { env } });
      t.after(() => Promise.all([etcd.dispose(), quorate.dispose()]));
      await etcd.start([initialCluster([place])]);
      await etcd.ready();
      await etcd.client.ok(KVService.put, put("greeting", "hello"));
      await etcd.stop();

      await quorate.start([initialCluster([place])]);
      await quorate.ready();
      const { kvs } = await quorate.client.ok(KVService.range, get("greeting"));
      assert.equal(decodeUtf8(kvs[0]!.value), "hello");
    });
  }
});
