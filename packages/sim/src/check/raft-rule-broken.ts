/** Thrown by the checks that run during a simulation, to end it at once. */
import { CodedError } from "@quorate/base";
import type { Violation } from "../history/history.ts";

export class RuleBroken extends CodedError<{ readonly code: "RuleBroken"; readonly violation: Violation }> {
  override readonly name = "RuleBroken";

  constructor(violation: Violation) {
    super(`${violation.rule}: ${violation.sentence}`, { code: "RuleBroken", violation });
  }

  get violation(): Violation {
    return this.detail.violation;
  }
}
