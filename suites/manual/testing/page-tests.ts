/** Declares the tests that run pages of the manual through their drivers. */
import assert from "node:assert/strict";
import { it } from "node:test";
import { allDrivers, type Driver, skipOf } from "../drivers.ts";
import { runPage, shellBlocksOf } from "../run-page.ts";

/** Returns the lines of the blocks that ran. */
export async function expectToPass(driver: Driver): Promise<readonly number[]> {
  const { ran, problems, output } = await runPage(driver);
  assert.deepEqual(problems, [], `${output.slice(-20_000)}\n${problems.join("\n")}`);
  assert.ok(ran.length > 0, "the driver runs a block");
  return ran;
}

/** Each driver must pass, and together the drivers of a page must run all of its blocks. */
export function testPages(isWanted: (page: string) => boolean): void {
  const drivers = allDrivers().filter(({ page, needs }) => isWanted(page) && !needs.includes("alone"));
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
