/** The flags that a restore recommends must choose the same series of the backup as that restore did. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

/** The first series of this backup ends at revision 2, and the second has the revisions 3 to 5. */
const BACKUP = join(import.meta.dirname, "../../../backup/testdata/format-2");

async function restore(member: number, flags: string) {
  const { code, out, err } = await new Ctl({}).run(
    ...["backup", "restore", BACKUP, `--identity=${BACKUP}.key`, `--data-dir=${join(tempFolder(), "member")}`],
    ...[`--name=m${member}`, `--initial-advertise-peer-urls=http://127.0.0.${member}:1`],
    ...["--initial-cluster=m1=http://127.0.0.1:1,m2=http://127.0.0.2:1", ...flags.split(" ")],
  );
  assert.equal(code, 0, err);
  return { err, cluster: /in cluster (\w+)/.exec(out + err)![1] };
}

describe("cli/process-backup-series", () => {
  const bump = "--bump-revision 1000 --mark-compacted";
  for (const [flags, advice, unchanged] of [
    ["--history 06a7d2a6 --keep-revisions", /Restore every other member with (.*)\./, ""],
    [`--history 06a7d2a6 ${bump}`, /Restore every other member with (.*)\./, ""],
    [`--time 2026-12-27T09:37:02.580Z ${bump}`, /To choose that revision by its number, give (.*)\./, ` ${bump}`],
  ] as const) {
    it(`names the earlier series that ${flags} has chosen`, async () => {
      const first = await restore(1, flags);
      assert.match(first.err, advice);
      const second = await restore(2, advice.exec(first.err)![1]! + unchanged);
      assert.equal(second.cluster, first.cluster);
    });
  }
});
