/** Turns each row of flags-member.ts into a field of the configuration: its name, its type and its value. */
import type { FlagValues } from "@quorate/flags";
import type { FlagRow, ValueByKind } from "./flag-spec.ts";
import * as tables from "./flags-member.ts";

type Row = (typeof tables)[keyof typeof tables][number];

type CamelCase<Name> = Name extends `${infer Head}-${infer Tail}` ? `${Head}${Capitalize<CamelCase<Tail>>}` : Name;
type Unit<R extends FlagRow> = R[1] extends "duration" ? "Ms" : R[4] extends { unit: "Ms" } ? "Ms" : "";
type Choice<R extends FlagRow> = R[4] extends { choices: readonly (infer Word)[] } ? Word : never;

/** One field per flag: --auto-defrag is `autoDefrag`. Times end in Ms: --raft-read-timeout is `raftReadTimeoutMs`. */
export type FlagFields = { readonly [R in Row as `${CamelCase<R[0]>}${Unit<R>}`]: ValueByKind<Choice<R>>[R[1]] };

export function flagFields(values: FlagValues): FlagFields {
  const rows: readonly FlagRow[] = Object.values(tables).flat();
  const fields = rows.map(([name, kind, , , { zero = 0, unit = kind === "duration" ? "Ms" : "" } = {}]) => {
    const value = values.get(name);
    const field = name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase()) + unit;
    if (value !== 0) return [field, value];
    return [field, zero === "default" ? values.defaultOf(name) : zero === "unlimited" ? Infinity : zero];
  });
  return Object.fromEntries(fields);
}
