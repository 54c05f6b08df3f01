/** Commands whose range an unset variable or a habit from `rm` makes far wider than was meant. */
import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { before, beforeEach, describe, it } from "node:test";
import type { Client } from "@quorate/client";
import { suiteCluster } from "@quorate/harness";
import { tempFolder } from "@quorate/testkit";
import { Ctl, INSTALLED, Running, skipWithoutTerminal } from "../testing/node-ctl.ts";

const KEYS = ["cache/a", "config/mode", "tmp/b"];

describe("cli/process-ctl-wide-ranges", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1 });
  const link = join(tempFolder(), "etcdctl");
  let db: Client;
  let ctl: Ctl;
  let env: Record<string, string>;
  const fill = () => Promise.all(KEYS.map((key) => db.put(key, "")));
  const left = () => db.count({ prefix: "" });

  before(async () => {
    db = await cluster.connect();
    env = { ETCDCTL_ENDPOINTS: cluster.members[0].clientUrl };
    ctl = new Ctl(env);
    symlinkSync(INSTALLED, link);
  });
  beforeEach(fill);

  for (const [input, words, advice] of [
    ["", ["del", "--prefix", ""], /add --yes/],
    ["", ["del", "--from-key", ""], /add --yes/],
    ["", ["del", "--range", "", "tmp/b"], /add --yes/],
    ["", ["del", "--prefix", "", "-w", "fields"], /add --yes/],
    ["", ["rm", "cache/a", "tmp/b"], /add --range/],
    ['\ndel --prefix ""\n', ["txn"], /line 2: .*add --yes/],
    ['\ndel --from-key "\\x00"\n', ["txn", "-w", "fields"], /add --yes/],
    ["\n\ndel cache/a tmp/b\n", ["txn"], /add --range/],
  ]) {
    it(`refuses ${JSON.stringify([...words, input])}`, async () => {
      const { code, err } = await ctl.pipe(input, ...words);
      assert.deepEqual([code === 0, await left()], [false, KEYS.length]);
      assert.match(err, advice);
    });
  }

  for (const [input, words, count] of [
    ["", ["del", "--prefix", "", "--yes"], 0],
    ["", ["del", "--prefix", "", "--dry-run"], 3],
    ["", ["del", "--from-key", "config/"], 1],
    ["", ["del", "cache/a", "tmp/b", "--range"], 1],
    ["", ["del", "cache/a", "tmp/b", "-y"], 1],
    ['\ndel --prefix "" --yes\n', ["txn"], 0],
    ["\ndel --range cache/a tmp/b\n", ["txn"], 1],
  ]) {
    it(`accepts ${JSON.stringify([...words, input])}`, async () => {
      const { code, err } = await ctl.pipe(input, ...words);
      assert.deepEqual([code, await left()], [0, count], err);
    });
  }

  it("asks instead on a terminal", { skip: skipWithoutTerminal() }, async () => {
    const { code } = await ctl.onTerminal("del", "--prefix", "").answer(/3 keys \(the whole keyspace\)\?/, "y\r");
    assert.deepEqual([code, await left()], [0, 0]);
  });

  it("grants a role all keys only with --yes", async () => {
    await db.auth.roles.add("shop");
    const grant = ["role", "grant-permission", "shop", "readwrite", "--prefix", ""];
    for (const more of [[], ["-w", "fields"]]) assert.match((await ctl.run(...grant, ...more)).err, /add --yes/);
    assert.equal((await ctl.run("role", "get", "shop")).out, "shop\tnone\n");
    assert.equal((await ctl.run(...grant, "--yes")).code, 0);
  });

  it("refuses nothing under the name etcdctl", async () => {
    await db.auth.roles.add("all");
    for (const [input, words, count] of [
      ["", ["del", "--prefix", ""], 0],
      ["", ["del", "cache/a", "tmp/b", "--json"], 1],
      ['\ndel --prefix ""\n', ["txn"], 0],
      ["", ["role", "grant-permission", "all", "read", "--prefix", ""], 3],
    ]) {
      await fill();
      const running = new Running([process.execPath, link, ...words], env);
      running.child.stdin.end(input);
      const { code, err } = await running.ended;
      assert.deepEqual([code, await left()], [0, count], err);
    }
  });
});
