/**
 * Real-time order (KV3): an operation that completed before another was called must precede it in the log. A write has
 * one log position, and a read has an interval of them. One sweep over all calls and returns maintains the floor, the
 * lowest position that the completed operations allow. No operation may be entirely below the floor at its call.
 *
 *     put at index 5   |---|                  position 10: the floor is 10 from its return on
 *     read                     |-----|        positions 9..9 (a revision before index 5): below the floor, so stale
 */
import { shortName } from "./describe.ts";
import { inTime } from "./in-time.ts";
import { classOf, headerRevision } from "./reads.ts";
import { type CheckContext, type Positions, positionsAtRevision } from "./replay.ts";

/** The lowest allowed position, and the operation that proves it. */
type Floor = { readonly position: number; readonly witness: number };

/** @param positions the log positions of the operations, where they are known. */
export function checkRealTime(run: CheckContext, positions: readonly (Positions | undefined)[]): void {
  const { history, replay } = run;
  /** The lowest position that each operation can have, given the floor at its call. */
  const earliest: number[] = [];
  let floor: Floor = { position: 0, witness: -1 };
  for (const { at, isReturn } of inTime(history.operations)) {
    const { answer } = history.operations[at]!;
    const own = positions[at];
    if (isReturn) {
      if (answer === undefined || answer.kind === "unknown") continue;
      // The revision in any response proves that the log has reached it.
      const known = positionsAtRevision(replay, headerRevision(answer) ?? 0);
      const position = Math.max(earliest[at] ?? 0, known?.low ?? 0);
      if (position > floor.position) floor = { position, witness: at };
    } else if (own !== undefined) {
      earliest[at] = Math.max(own.low, floor.position);
      if (floor.position > own.high) report(run, at, { own, floor });
    }
  }
}

function report(
  { history, findings }: CheckContext,
  at: number,
  { own, floor }: { readonly own: Positions; readonly floor: Floor },
): void {
  const { call, answer } = history.operations[at]!;
  const witness = `${shortName(history, floor.witness)} had shown before it was called that log index ${Math.floor(floor.position / 2)} was done`;
  if (classOf(call) === "write") {
    const text = `took effect at log index ${own.high / 2}; but ${witness}, so the log's order contradicts real time.`;
    findings.about(at, "real-time order", text, [floor.witness]);
    return;
  }
  const revision = headerRevision(answer);
  const saw =
    revision === undefined
      ? "was refused as only a member could"
      : `was answered as of revision ${revision}, by a member`;
  const text = `${saw} that had seen nothing beyond log index ${Math.floor(own.high / 2)}; but ${witness}. A linearizable read may not be older than what was known when it was called.`;
  findings.about(at, "stale read", text, [floor.witness]);
}
