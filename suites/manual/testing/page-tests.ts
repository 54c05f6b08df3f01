/** Declares the tests that run pages of the manual through their drivers. */
import assert from "node:assert/strict";
import { it } from "node:test";
import { allDrivers, type Driver, skipOf } from "../drivers.ts";
import { runPage, shellBlocksOf } from "../run-page.ts";

/** Each group has a test file of its own, so that no file comes near the runner's time limit. */
type Group = "recovery" | "deployment" | "others";

function groupOf(page: string): Group {
  if (page === "docs/guides/recover.md") return "recovery";
  return /\/(deploy|members|security|backups?)\.md$/.test(page) ? "deployment" : "others";
}

/** Returns the lines of the blocks that ran. */
export async function expectToPass(driver: Driver): Promise<readonly number[]> {
  const { ran, problems, output } = await runPage(driver);
  assert.deepEqual(problems, [], `${problems.join("\n")}\n\nThe output:\n${output.slice(-20_000)}`);
  assert.ok(ran.length > 0, "the driver runs a block");
  return ran;
}

/** Each driver must pass, and together the drivers of a page must run all of its blocks. */
export function testPages(group: Group): void {
  const drivers = allDrivers().filter(({ page, needs }) => groupOf(page) === group && !needs.includes("alone"));
  for (const page of new Set(drivers.map((driver) => driver.page))) {
    const own = drivers.filter((driver) => driver.page === page);
    const ran: number[] = [];
    for (const driver of own) {
      it(`${driver.name} works as it is written`, { skip: skipOf(driver) }, async () => {
        ran.push(...(await expectToPass(driver)));
      });
    }
    it(`every block of ${page} has run`, { skip: own.map(skipOf).find(Boolean) ?? false }, () => {
      const lines = shellBlocksOf(page, []).map(({ line }) => line);
      assert.deepEqual(
        lines.filter((line) => !ran.includes(line)),
        [],
      );
    });
  }
}
