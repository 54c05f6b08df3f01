/** Thrown by the checks that run during a simulation, to end it at once. */
import { CodedError } from "@quorate/base";
import { type Moment, newViolation, type Violation } from "../../history/history.ts";

export class RuleBroken extends CodedError<{ readonly code: "RuleBroken"; readonly violation: Violation }> {
  override readonly name = "RuleBroken";

  constructor(rule: string, sentence: string, at?: Moment) {
    super(`${rule}: ${sentence}`, { code: "RuleBroken", violation: newViolation(rule, sentence, at) });
  }

  get violation(): Violation {
    return this.detail.violation;
  }
}
