/**
 * C8, locks: fencing tokens increase from holder to holder, and nobody else holds a lock while its holder's lease is
 * alive. A client may believe for a while after its lease has ended that it holds the lock; then the token protects the
 * resource.
 */
import type { History, LockHold, Violation } from "../history/history.ts";
import { Findings } from "./findings.ts";
import { withoutEvicted } from "./holder-check.ts";
import { LeaseLives } from "./lease-lives.ts";
import type { Replay } from "./replay.ts";

export function checkLocks(history: History, replay: Replay): Violation[] {
  const lives = new LeaseLives(replay);
  const inOrder = withoutEvicted(history)
    .filter(({ limit = 1 }) => limit === 1)
    .sort((a, b) => a.acquired.order - b.acquired.order);
  const findings = new Findings("C8", history);
  for (const name of new Set(inOrder.map(({ lock }) => lock))) {
    const holds = inOrder.filter(({ lock }) => lock === name);
    checkTokens(holds, lives, findings);
    checkOverlap(holds, lives, findings);
  }
  return findings.violations;
}

function checkTokens(holds: readonly LockHold[], lives: LeaseLives, findings: Findings): void {
  let newest: LockHold | undefined;
  for (const hold of holds) {
    const { token, acquired } = hold;
    if (newest === undefined || token > newest.token) {
      newest = hold;
      continue;
    }
    // A late response: its lease had ended, and the resource, which has seen the newer token, rejects this one.
    if (token < newest.token && !isAlive(hold, lives, acquired)) continue;
    const sentence = `client ${hold.client} took lock ${hold.lock} with token ${token}, after client ${newest.client} with ${newest.token}`;
    findings.add("token order", sentence, [], acquired);
  }
}

function checkOverlap(holds: readonly LockHold[], lives: LeaseLives, findings: Findings): void {
  /** Earlier holders. Each is tracked until it releases the lock or its lease ends. */
  let holding: LockHold[] = [];
  for (const hold of holds) {
    const { acquired } = hold;
    const others = holding.filter(
      (other) =>
        (other.released === undefined || other.released.order > acquired.order) && isAlive(other, lives, acquired),
    );
    // With a dead lease the client holds nothing, although it does not know that yet.
    if (!isAlive(hold, lives, acquired)) {
      holding = others;
      continue;
    }
    for (const other of others) {
      const sentence = `client ${hold.client} took lock ${hold.lock} (token ${hold.token}) while client ${other.client} held it (token ${other.token}) and its lease lived`;
      findings.add("two holders", sentence, [], acquired);
    }
    holding = [hold];
  }
}

function isAlive({ lease }: LockHold, lives: LeaseLives, at: LockHold["acquired"]): boolean {
  return lease === 0n || lives.isAlive(lease, at);
}
