/** Migrates from etcd to Quorate and back, as the manual describes it, while clients write. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { findReference } from "../common/reference.ts";
import { testMigration } from "./node-migrate.ts";

describe("suites/manual/migrate", () => {
  const reference = findReference(undefined);
  const skip = typeof reference === "string" ? reference : false;
  it("docs/guides/migrate.md works as it is written, and no write is lost", { skip }, async (t) => {
    if (typeof reference === "string") return;
    const { failures, note } = await testMigration({ reference });
    assert.deepEqual(
      failures.map(({ whole }) => whole),
      [],
    );
    t.diagnostic(note ?? "");
  });
});
