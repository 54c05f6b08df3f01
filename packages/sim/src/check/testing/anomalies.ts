/** Runs the key-value checkers on hand-written histories. */
import type { Violation } from "../../history/history.ts";
import { checkKeyspace } from "../keyspace-check.ts";
import { replayLog } from "../replay.ts";
import { HistoryBuilder } from "./history-builder.ts";

/** Histories with an anomaly, by the rule that must report it. Each continues from `HistoryBuilder.begin`. */
export type Anomalies = Readonly<Record<string, Readonly<Record<string, (builder: HistoryBuilder) => unknown>>>>;

export function violationsOf(build: (builder: HistoryBuilder) => unknown): Violation[] {
  const builder = new HistoryBuilder().begin();
  build(builder);
  return checkKeyspace(builder.history, replayLog(builder.log));
}

/** The messages reported under a rule or, if there are none, the other rules that were violated. */
export function messagesOf(rule: string, build: (builder: HistoryBuilder) => unknown): string[] {
  const violations = violationsOf(build);
  const said = violations.filter((violation) => violation.rule === rule).map(({ sentence }) => sentence);
  return said.length > 0 ? said : [`only ${violations.map((violation) => violation.rule).join(", ")}`];
}
