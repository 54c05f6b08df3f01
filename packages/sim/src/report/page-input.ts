/** What a timeline page is made of. */
import type { History, Violation } from "../history/history.ts";
import type { Plan } from "../plan/plan.ts";
import type { TraceEvent } from "../trace/trace-event.ts";

export type PageInput = {
  readonly title: string;
  readonly plan: Plan;
  /** In the order in which they happened; ordinary ones may be missing from the beginning. */
  readonly events: readonly TraceEvent[];
  readonly violations: readonly Violation[];
  readonly history: History;
  /** The command that shows the same run again. */
  readonly replay: string;
  /** How many ordinary events the recorder dropped. */
  readonly dropped: number;
};
