/** What probes, `quorate status` and the client see of members whose strict audit log cannot be written. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { closeSync, constants, openSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabCluster, type LabMember } from "@quorate/harness";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

const ctl = new Ctl({ ETCDCTL_COMMAND_TIMEOUT: "60s" });

function responds(member: LabMember, path: string, expected: RegExp): Promise<true> {
  return member.wait(`${path} matches ${expected}`, async () => {
    const response = await fetch(member.clientUrl + path);
    return expected.test(`${response.status} ${await response.text()}`) || undefined;
  });
}

describe("cli/process-audit-health", { skip: skipWithoutLinux("named pipes") }, () => {
  it("is unhealthy but alive, and unready only while another member accepts writes", async (t) => {
    const folder = tempFolder();
    const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 2, flags: ["--audit-strict"] });
    const [blocked, other] = cluster.members;
    const pipeOf = ({ place }: LabMember): string => join(folder, place.name);
    const unblock = (member: LabMember): Promise<true> => {
      const reader = openSync(pipeOf(member), constants.O_RDONLY | constants.O_NONBLOCK);
      t.after(() => closeSync(reader));
      return responds(member, "/health", /^200/);
    };
    execFileSync("mkfifo", cluster.members.map(pipeOf));
    await Promise.all(cluster.members.map((member) => cluster.boot(member, [`--audit-log=${pipeOf(member)}`])));
    for (const member of cluster.members) {
      await member.logged("ready to serve client requests");
      await responds(member, "/health", /^503 .*AUDIT/);
    }
    for (const member of cluster.members) await responds(member, "/readyz", /^200/);

    await unblock(other);
    await responds(blocked, "/readyz", /^503 .*audit_log failed/s);
    for (const path of ["/livez", "/health?serializable=true", "/health?exclude=AUDIT"])
      await responds(blocked, path, /^200/);
    const { code, out } = await ctl.run("status", `--endpoints=${other.clientUrl}`);
    assert.match(out, new RegExp(`Error: ${blocked.place.name} cannot write its audit log, and refuses changes`));
    assert.equal(code, 1);
    const db = await cluster.connect();
    await cluster.wait("both are connected", () => db.endpoints.every(({ state }) => state === "ready") || undefined);
    for (const key of ["a", "b"]) await db.put(key, "");

    await unblock(blocked);
    await responds(blocked, "/readyz", /^200/);
  });
});
