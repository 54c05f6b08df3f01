/**
 * Runs the section of docs/guides/recover.md about a slow member.
 *
 * Runs alone: the starved member counts as slow only while the event loops of its peers are hardly delayed.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { allDrivers, skipOf } from "./drivers.ts";
import { expectToPass } from "./testing/page-tests.ts";

describe("suites/manual/recover-slow", () => {
  const drivers = allDrivers().filter(({ needs }) => needs.includes("alone"));
  assert.ok(drivers.length > 0);
  for (const driver of drivers) it(driver.name, { skip: skipOf(driver) }, () => expectToPass(driver));
});
