/** `quorate audit` on the log of a real member, and on files as operators collect them. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { gzipSync } from "node:zlib";
import type { AuditRecord } from "@quorate/api";
import { bytesFromLatin1 as bytes } from "@quorate/base";
import { Metadata } from "@quorate/grpc";
import { deleteOp, enableAuth, get, LabMember, newPlace, put, runQuorate, SERVER_MAIN, swap } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { tempFolder } from "@quorate/testkit";

const { AuthService, ElectionService, KVService, LeaseService, LockService } = proto;
const ODD_KEY = '/odd/"\n\x1b[2J\\\xff\xc3\xa9';
const ODD_TEXT = `${String.raw`/odd/\x22\x0a\x1b[2J\\\xff`}\u00e9`;

const audit = (...argv: string[]) => runQuorate("audit", ...argv);

function records(...argv: string[]): AuditRecord[] {
  return audit(...argv, "--json")
    .stdout.split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}

/** Deletes one key under /gone/ in each way that there is. */
async function deleteInAllWays(member: LabMember): Promise<void> {
  const { client } = member;
  await client.ok(LeaseService.leaseGrant, { ID: 1n, TTL: 600 });
  await client.ok(LeaseService.leaseGrant, { ID: 2n, TTL: 600 });
  await Promise.all(Array.from({ length: 300 }, (_, i) => client.ok(KVService.put, put(`/a/${i}`, "", { lease: 1n }))));
  await client.ok(KVService.put, put("/gone/revoked", "", { lease: 1n }));
  for (const key of ["/gone/range", "/gone/txn", "/kept"]) await client.ok(KVService.put, put(key, "the value"));
  await client.ok(
    KVService.deleteRange,
    proto.newDeleteRangeRequest({ key: bytes("/gone/ra"), rangeEnd: bytes("/gone/rb") }),
  );
  const branches = { success: [deleteOp("/gone/not")], failure: [deleteOp("/gone/txn"), deleteOp("/gone/absent")] };
  await client.ok(KVService.txn, { ...swap("/kept", "another value", ""), ...branches });
  await client.ok(LockService.unlock, await client.ok(LockService.lock, { name: bytes("/gone/lock"), lease: 2n }));
  const won = await client.ok(ElectionService.campaign, {
    name: bytes("/gone/vote"),
    lease: 2n,
    value: bytes("the value"),
  });
  for (let i = 0; i < 2; i++) await client.ok(ElectionService.resign, won);
  await client.ok(LeaseService.leaseRevoke, { ID: 1n });
  await client.ok(LeaseService.leaseGrant, { ID: 3n, TTL: 2 });
  await client.ok(KVService.put, put("/gone/expired", "", { lease: 3n }));
  await member.wait(
    "the lease expires",
    async () => (await client.ok(KVService.range, get("/gone/expired"))).count === 0 || undefined,
  );
}

describe("cli/process-audit", () => {
  const log = join(tempFolder(), "audit.log");
  let member: LabMember;
  let token = "";
  let otherOutputs = "";

  before(async () => {
    member = new LabMember(await newPlace(tempFolder(), "m1"), "inside");
    await member.start([`--audit-log=${log}`, "--bcrypt-cost=4", "--log-level=debug"]);
    await member.ready();
    await deleteInAllWays(member);
    const { client } = member;
    const root = { name: "root", password: "the password" };
    await client.ok(AuthService.userAdd, proto.newAuthUserAddRequest({ name: "mal\x1blory", password: "another" }));
    await client.ok(AuthService.userAdd, proto.newAuthUserAddRequest({ name: "left", password: "another" }));
    await client.ok(AuthService.userDelete, { name: "left" });
    await client.failure(AuthService.userGet, { name: "left:the password" });
    await client.failure(AuthService.authenticate, { name: "the password", password: "root" });
    await enableAuth(client, root.password);
    await client.failure(AuthService.authenticate, { name: "mal\x1blory", password: "the password" });
    await client.failure(AuthService.authenticate, { name: "root:the password", password: "the password" });
    const swapped = { authorization: `Basic ${btoa("the password:root")}` };
    otherOutputs = await (await fetch(`${member.clientUrl}/kv/kept`, { headers: swapped })).text();
    await client.failure(KVService.range, get("/kept"));
    ({ token } = await client.ok(AuthService.authenticate, root));
    await client.ok(KVService.put, put("", "", { key: bytes(ODD_KEY) }), { metadata: Metadata.of([["token", token]]) });
    const load = await client.ok(proto.LoadService.report, proto.LoadService.report.decodeRequest(new Uint8Array()), {
      metadata: Metadata.of([["token", token]]),
    });
    otherOutputs += Buffer.from(proto.LoadService.report.encodeResponse(load)).toString();
    for (const path of ["/metrics", "/debug/requests", "/debug/events"])
      otherOutputs += await (await fetch(member.clientUrl + path)).text();
    await member.stop();
  });
  after(() => member.dispose());

  it("tells who deleted a key", () => {
    const found = records(log, "--prefix=/gone/", "--deletions").map(({ method }) => method);
    const expected = [
      "KV.DeleteRange",
      "KV.Txn",
      "Lock.Unlock",
      "Election.Resign",
      "Lease.LeaseRevoke",
      "Member.ExpireLease",
    ];
    assert.deepEqual(found, expected);
    assert.match(
      audit(log, "--key=/gone/range", "--deletions").stdout,
      /^\S+ {2}m1 .*127\.0\.0\.1:\d+ .*\(1 deleted\)\n$/,
    );
    assert.match(audit(log, "--key=/gone/revoked", "--deletions").stdout, /^.*LeaseRevoke.* 45 not recorded\n$/);
    assert.deepEqual(records(log, "--key=/gone/not"), []);
    assert.deepEqual(records(log, "--key=/kept", "--deletions"), []);
  });

  it("does not blame the deletion of a range for a key that did not exist", () => {
    assert.deepEqual(records(log, "--key=/gone/rare"), []);
    assert.deepEqual(
      records(log, "--key=/gone/range", "--deletions").map(({ maybe }) => maybe),
      [undefined],
    );
  });

  it("records logins and denied reads, but no value, password or token", () => {
    const denied = records(log, "--outcome=denied").map(({ user, method }) => `${user} ${method}`);
    assert.deepEqual(denied, [
      String.raw`mal\x1blory Auth.Authenticate`,
      "root:*** Auth.Authenticate",
      "*** Auth.Authenticate",
      " KV.Range",
    ]);
    assert.deepEqual(
      records(log, "--method=UserDelete,UserGet").map(({ details }) => details.name),
      ["left", "***"],
    );
    const text = readFileSync(log, "utf8") + member.log + otherOutputs;
    for (const secret of ["the value", "the password", token]) assert.ok(!text.includes(secret), secret);
  });

  it("prints any key as text, and finds it by that text", () => {
    const { stdout } = audit(log, "--key", ODD_TEXT, "--user=root", "--since=1h");
    assert.ok(stdout.endsWith(`put "${ODD_TEXT}"\n`), stdout);
    assert.doesNotMatch(readFileSync(log, "utf8").replaceAll("\n", ""), /[\p{C}\ufffd]/u);
  });

  it("merges files by time, and reports gaps and torn lines", () => {
    const folder = tempFolder();
    const line = (second: number, rest = {}): string =>
      `${JSON.stringify({ time: `2026-03-01T00:00:0${second}.000Z`, member: "m", method: "KV.Put", user: "u", ...rest })}\n`;
    const [a, b] = [join(folder, "a.log"), join(folder, "b.log.gz")];
    writeFileSync(a, `${line(1)}${line(3).repeat(2_000)}${line(5, { user: "v" })}{"time":"20`);
    writeFileSync(b, gzipSync(line(2) + line(4, { user: undefined, dropped: 7, since: "2026-03-01T00:00:02.000Z" })));
    const { status, stdout, stderr } = audit(a, b, a, "--user=u", "--since=2026-03-01");
    const lines = stdout.trimEnd().split("\n");
    assert.equal(lines.map((one) => one[18]).join(""), `12${"3".repeat(2_000)}4`);
    assert.match(lines.at(-1) ?? "", /7 records were dropped/);
    assert.deepEqual([status, stderr], [0, `Warning: ${a}:2003: skipped a line that is torn, or no record\n`]);
    assert.match(audit(SERVER_MAIN).stderr, /it is not an audit log/);
  });
});
