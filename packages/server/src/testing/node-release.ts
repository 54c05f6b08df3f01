/** Finds an earlier release of Quorate that `.ci/install` has built. */
import { findInstalled, notInstalled } from "@quorate/testkit";

export function release(commit: string): { readonly program: readonly string[]; readonly skip: string | false } {
  const main = findInstalled(`quorate-${commit}/dist/quorate.js`);
  return {
    program: [process.execPath, main ?? ""],
    skip: main === undefined && notInstalled("earlier release", "releases"),
  };
}
