/** Tests --bump-revision on the sample backups, with both commands that have the flag. */
import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

/** This backup has a snapshot of revision 2, and ends at revision 11. */
const ONE_HISTORY = join(import.meta.dirname, "../../../backup/testdata/format-1");
const SNAPSHOT = readdirSync(ONE_HISTORY).find((name) => /^snapshot-\w+-0+2-/.test(name))!;
/** The first history of this backup ends at revision 2, and the second at revision 5. */
const TWO_HISTORIES = join(ONE_HISTORY, "../format-2");

async function restore([command, ...args]: readonly string[], bump?: number | string) {
  const dir = join(tempFolder(), "member");
  const flags = bump === undefined ? [] : [`--bump-revision=${bump}`, "--mark-compacted"];
  const { code, err } = await new Ctl({}).run(command!, "restore", ...args, `--data-dir=${dir}`, ...flags);
  assert.equal(existsSync(dir), code === 0, err);
  return { code, err, named: /the same bump, such as --bump-revision (\d+)/.exec(err)?.[1] };
}

describe("cli/process-bump-revision", () => {
  for (const [words, highest] of [
    [["backup", TWO_HISTORIES, "--history=06a7d2a6", `--identity=${TWO_HISTORIES}.key`], 5],
    [["snapshot", join(ONE_HISTORY, SNAPSHOT)], 11],
  ] as const) {
    it(`${words[0]} restore refuses a bump that is too small, names one that is enough, and warns if it keeps the revisions`, async () => {
      const refused = await restore(words, highest - 2);
      assert.match(refused.err, new RegExp(`is too small: .* reached revision ${highest}\\b`));
      assert.notEqual(refused.code, 0);
      const accepted = await restore(words, refused.named);
      assert.deepEqual([accepted.code, accepted.named], [0, undefined], accepted.err);
      const plain = await restore([...words, "--keep-revisions"]);
      assert.match(plain.err, new RegExp(`Warning: the revision goes back from ${highest} to 2`));
      assert.equal(plain.code, 0);
    });
  }

  it("accepts a small bump for a snapshot outside a backup, and says when it is not enough", async () => {
    const file = join(tempFolder(), SNAPSHOT);
    cpSync(join(ONE_HISTORY, SNAPSHOT), file);
    const { code, err } = await restore(["snapshot", file], 1);
    assert.match(err, /restored or forced since .* the same bump, such as --bump-revision \d+/);
    assert.equal(code, 0);
  });
});
