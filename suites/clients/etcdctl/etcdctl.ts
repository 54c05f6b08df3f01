/** The part "etcdctl": runs the scripts step by step on both systems; output and exit codes must be equal. */
import { messageOf } from "@quorate/base";
import { type Difference, differenceOf, type Part, type PartResult } from "../../common/part.ts";
import { deathsOf, withSystems } from "../../common/system.ts";
import { isCommand, parseScript, type Step } from "./script.ts";
import { CLUSTER_SCRIPT } from "./script-cluster.ts";
import { KV_SCRIPT } from "./script-kv.ts";
import { SERVER_SCRIPT } from "./script-server.ts";
import { USERS_SCRIPT } from "./script-users.ts";
import { Session } from "./session.ts";

type Script = { readonly name: string; readonly text: string; readonly members: number };

type ScriptResult = { readonly commands: number; readonly failures: readonly Difference[] };

const KV: Script = { name: "kv", text: KV_SCRIPT, members: 1 };
const SERVER: Script = { name: "server", text: SERVER_SCRIPT, members: 1 };
const USERS: Script = { name: "users", text: USERS_SCRIPT, members: 1 };
const CLUSTER: Script = { name: "cluster", text: CLUSTER_SCRIPT, members: 3 };

/** Runs every script on new systems; two at a time, because they mostly wait. */
export async function testEtcdctl(part: Part): Promise<PartResult> {
  const [lone, cluster] = await Promise.all([compareInTurn(part, [KV, SERVER, USERS]), compareScript(part, CLUSTER)]);
  const all = [...lone, cluster];
  const count = all.reduce((sum, { commands }) => sum + commands, 0);
  return { count, unit: "commands", failures: all.flatMap(({ failures }) => failures) };
}

async function compareInTurn(part: Part, scripts: readonly Script[]): Promise<ScriptResult[]> {
  const results: ScriptResult[] = [];
  for (const script of scripts) results.push(await compareScript(part, script));
  return results;
}

async function compareScript(
  { recipes, reference, falsifier }: Part,
  { name, text, members }: Script,
): Promise<ScriptResult> {
  const failures: Difference[] = [];
  const steps = parseScript(text);
  await withSystems(recipes, { size: members }, async (systems) => {
    const sessions = await Promise.all(
      systems.map((system, i) => Session.open(system, reference, i === 1 ? falsifier : undefined)),
    );
    for (const step of steps) {
      const where = `${name} script, line ${step.line}: ${step.text}`;
      failures.push(...(await compareStep(where, step, sessions)));
      const deaths = deathsOf(systems);
      if (deaths === "") continue;
      failures.push({ short: `a member ended after ${where}`, whole: deaths });
      break;
    }
  });
  return { commands: steps.filter(isCommand).length, failures };
}

async function compareStep(where: string, step: Step, sessions: readonly Session[]): Promise<Difference[]> {
  const broken: Difference[] = [];
  const [expected, actual] = await Promise.all(
    sessions.map(async (session) => {
      try {
        return await session.perform(step);
      } catch (error) {
        const whole = `${where}\n  could not be done on the ${session.system.label}: ${messageOf(error)}`;
        broken.push({ short: whole, whole });
        return undefined;
      }
    }),
  );
  if (broken.length > 0) return broken;
  return expected === actual ? [] : [differenceOf(where, expected, actual)];
}
