import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { addToLedger } from "./ledger.ts";
import { NO_TOTALS, type Totals } from "./totals.ts";

const EMPTY = "# Page\n\n<!-- ledger: written by `npm run sim -- --seeds N --ledger` -->\n<!-- /ledger -->\n\nMore.\n";
const TOTALS: Totals = {
  ...NO_TOTALS,
  seeds: 2_000,
  simulatedMs: 90_000_000,
  operations: 1_234_567,
  leaderChanges: 4_000,
  snapshotsInstalled: 3_000,
  membershipChanges: 20,
  faults: { crash: 1_500, pause: 7 },
};

const lines = (page: string): string[] => page.split("\n").filter((line) => line.startsWith("|"));

describe("sim/ledger", () => {
  it("writes the first row into an empty ledger, and keeps the rest of the page", () => {
    const page = addToLedger(EMPTY, { date: "2026-11-25", version: "abc1234", totals: TOTALS });
    const [, , row, all] = lines(page);
    assert.equal(row, "| 2026-11-25 | abc1234 | 2,000 | 25 | 1,234,567 | 1,507 | 4,000 | 3,000 | 20 |");
    assert.equal(all, row?.replace("2026-11-25 | abc1234", "all | "));
    assert.ok(lines(page).includes("| crash | 1,500 |"));
    assert.ok(lines(page).includes("| wipe | 0 |"));
    assert.ok(page.startsWith("# Page\n") && page.endsWith("\n\nMore.\n"));
  });

  it("adds to the row of the same date and version, and otherwise starts a new row", () => {
    let page = addToLedger(EMPTY, { date: "d1", version: "a", totals: { ...TOTALS, simulatedMs: 36_000 } });
    page = addToLedger(page, { date: "d1", version: "a", totals: { ...TOTALS, simulatedMs: 3_600_000 } });
    page = addToLedger(page, { date: "d1", version: "b", totals: TOTALS });
    page = addToLedger(page, { date: "d2", version: "b", totals: TOTALS });
    const rows = lines(page).filter((line) => /^\| d\d /.test(line));
    assert.deepEqual(
      rows.map((row) => row.split(" | ").slice(0, 4).join(" | ")),
      ["| d1 | a | 4,000 | 1.01", "| d1 | b | 2,000 | 25", "| d2 | b | 2,000 | 25"],
    );
    assert.ok(page.includes("| all |  | 8,000 | 51.01 | 4,938,268 | 6,028 |"));
    assert.ok(page.includes("| crash | 6,000 |"));
  });

  it("reads what it wrote", () => {
    const once = addToLedger(EMPTY, { date: "d", version: "v", totals: TOTALS });
    assert.equal(addToLedger(once, { date: "d", version: "v", totals: NO_TOTALS }), once);
  });

  it("rejects a page without markers, and a row that it cannot parse", () => {
    const run = { date: "d", version: "v", totals: TOTALS };
    assert.throws(() => addToLedger("# Page\n", run), { code: "LEDGER", message: /no ledger markers/ });
    assert.throws(() => addToLedger(EMPTY.split("\n").reverse().join("\n"), run), { code: "LEDGER" });
    const page = addToLedger(EMPTY, run);
    for (const [from, to] of [
      ["| crash |", "| crush |"],
      ["| 1,234,567 |", "| many |"],
      ["| 1,507 |", ""],
    ] as const)
      assert.throws(() => addToLedger(page.replace(from, to), run), { code: "LEDGER" }, from);
  });
});
