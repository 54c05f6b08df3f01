/**
 * Runs named checks with a third-party client on the reference and the subject. A check asserts what it can, and
 * returns its other observations, which must be equal on both.
 */
import assert from "node:assert/strict";
import { messageOf } from "@quorate/base";
import { type Difference, differenceOf, type Part, type PartResult } from "../common/part.ts";
import { deathsOf, type System, withSystems } from "../common/system.ts";
import { describe } from "./differential/wire.ts";

/** Checks by name. Each gets a client of one system and returns its observations. */
export type Checks<Client> = Readonly<Record<string, (client: Client, system: System) => Promise<unknown>>>;

export type Kit<Client> = {
  readonly checks: Checks<Client>;
  readonly open: (system: System) => Client;
  readonly close: (client: Client) => void;
  /** The timeout of a check. */
  readonly limitMs?: number;
};

const CHECK_MS = 20_000;

/** Runs every check on both systems, each with a client of its own. */
export async function runChecks<Client>({ recipes }: Part, kit: Kit<Client>): Promise<PartResult> {
  const failures: Difference[] = [];
  const names = Object.keys(kit.checks);
  await withSystems(recipes, { size: 1 }, async (systems) => {
    for (const name of names) {
      const [expected, actual] = await Promise.all(systems.map((system) => runCheck(system, name, kit)));
      if (expected?.startsWith(FAILED) === true)
        failures.push(differenceOf(`${name}, on the reference`, "to hold", expected));
      if (expected !== actual) failures.push(differenceOf(name, expected, actual));
    }
    const deaths = deathsOf(systems);
    if (deaths !== "") failures.push({ short: "a member ended", whole: deaths });
  });
  return { count: names.length, unit: "checks", failures };
}

const FAILED = "failed: ";

async function runCheck<Client>(system: System, name: string, kit: Kit<Client>): Promise<string> {
  const { limitMs = CHECK_MS } = kit;
  const client = kit.open(system);
  let timer: NodeJS.Timeout | undefined;
  try {
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`no end after ${limitMs} ms`)), limitMs);
    });
    const saw = await Promise.race([kit.checks[name]?.(client, system), late]);
    return `saw ${describe(saw ?? "nothing to compare")}`;
  } catch (error) {
    return FAILED + messageOf(error);
  } finally {
    clearTimeout(timer);
    kit.close(client);
  }
}

/** The class and message of the error that `promise` rejects with. */
export async function errorOf(promise: PromiseLike<unknown>): Promise<string> {
  try {
    await promise;
  } catch (error) {
    assert(error instanceof Error);
    return `${error.constructor.name}: ${error.message}`;
  }
  throw new assert.AssertionError({ message: "there was no error" });
}
