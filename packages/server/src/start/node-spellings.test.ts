/** Flags may spell one address or one file in different ways. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { describe, it } from "node:test";
import { silentLogger, VERSION } from "@quorate/base";
import { accessCheck } from "@quorate/http";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { PeerUrlCheck } from "../observe/problems/peer-url-check.ts";
import { planFirstStart, planJoining } from "./node-initial-cluster.ts";

const [LONG, SHORT] = ["http://[0:0:0:0:0:0:0:0001]:7", "http://[::1]:7"];
const sha1 = (bytes: Uint8Array): Uint8Array => createHash("sha1").update(bytes).digest();
const read = (...flags: string[]) => readConfig(flags, {}, createConfigHost(VERSION));
const flagsOf = (own: string, listed: string) =>
  read("--name=m", `--initial-advertise-peer-urls=${own}`, `--initial-cluster=m=${listed}`).config;

describe("server/spellings", () => {
  it("takes the ID and the URL of a new member from --initial-cluster as it is written", async () => {
    const plan = await planFirstStart(flagsOf(SHORT, LONG), sha1, assert.fail);
    assert.deepEqual(plan, await planFirstStart(flagsOf(LONG, LONG), sha1, assert.fail));
    assert.deepEqual(plan.members[0].peerUrls, [LONG]);
    await assert.rejects(planFirstStart(flagsOf("http://[1::]:7", LONG), sha1, assert.fail), { code: "BadCluster" });
  });

  it("joins a cluster that has another spelling", async () => {
    const running = await planFirstStart(flagsOf(LONG, LONG), sha1, assert.fail);
    assert.deepEqual(await planJoining(flagsOf(SHORT, SHORT), running, assert.fail), running);
  });

  it("does not report another spelling as a changed peer URL", async () => {
    const check = new PeerUrlCheck({
      configured: [SHORT],
      listed: () => [LONG],
      addressesOf: async (host) => [host],
      logger: silentLogger,
    });
    await check.check();
    assert.equal(check.differs, false);
  });

  it("matches --host-whitelist and --cors with the spelling that a browser sends", () => {
    const request = { method: "OPTIONS", host: "[::1]:8", header: (name) => (name === "origin" ? SHORT : undefined) };
    const { response } = accessCheck({ hostWhitelist: ["0::01"], corsOrigins: [LONG] })(request);
    assert.equal(new Map(response.headers).get("Access-Control-Allow-Origin"), SHORT);
  });

  it("reads file URLs in --log-outputs", () => {
    const { config } = read("--log-outputs=file:///log/a%20b,FILE://localhost/c,file:/d,file:///C:/e,f%20,file:g");
    assert.deepEqual(config.log.outputs.toSorted(), ["/c", "/d", "/log/a b", "C:/e", "f%20", "file:g"]);
    for (const url of ["file://log/a", "file:///a?b", "file:///a#b", "file:///a%", "file://"])
      assert.match(read(`--log-outputs=${url}`).message, /is not a URL of a local file/, url);
    for (const [log, audit] of [
      ["file:///a", "/a"],
      ["/a", "file:///a"],
      ["./a//b", "a/./b"],
    ])
      assert.match(read(`--log-outputs=${log}`, `--audit-log=${audit}`).message, /must not be one of --log-outputs/);
    assert.equal(read("--audit-log=file:///a").config.audit.path, "/a");
  });
});
