/** Reports a step of a suite that this machine cannot run. Under `.ci/run --no-skips`, that fails the suite. */
export function skipStep(step: string, reason: string): void {
  if (process.env["QUORATE_NO_SKIPS"] === "1") throw new Error(`this run may not skip ${step}: ${reason}`);
  console.log(`skipped ${step}: ${reason}`);
}
