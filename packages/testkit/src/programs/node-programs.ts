/** Finds what `.ci/install` has installed for the tests. Nothing is downloaded or built here. */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { findOnPath } from "./node-command.ts";

/** `.ci/programs.sh` has the same default. */
export const PROGRAMS_FOLDER: string = process.env["QUORATE_PROGRAMS"] || join(homedir(), ".cache/quorate-tests");

/** Returns the whole path of a file in the folder of installed programs, if it exists. */
export function findInstalled(path: string): string | undefined {
  const whole = join(PROGRAMS_FOLDER, path);
  return existsSync(whole) ? whole : undefined;
}

/** Prefers the installed program, whose version the tests expect, to one on the PATH. */
export function findProgram(name: string): string | undefined {
  return findInstalled(join("bin", name)) ?? findOnPath(name);
}

/** Returns the reason for a skip, with the part of `.ci/install` that provides what is missing. */
export function notInstalled(what: string, part: string): string {
  return `no ${what}: run .ci/install ${part}`;
}
