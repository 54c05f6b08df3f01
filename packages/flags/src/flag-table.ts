/** The flags of a subcommand, and how --help lists them. */

export type SnapshotFlag = {
  readonly name: string;
  /** One letter, or none. */
  readonly short?: string;
  /** A list has commas between its parts, or comes in several flags. */
  readonly kind: "string" | "list" | "duration" | "int" | "uint" | "bool";
  readonly initial: string;
  readonly help: string;
};

/** What --help says of flags. */
export function tableOf(flags: readonly SnapshotFlag[]): string {
  return flags.map(lineOf).join("");
}

function lineOf({ name, short, kind, initial, help }: SnapshotFlag): string {
  const value = kind === "bool" ? "" : ` ${kind === "uint" || kind === "int" ? "NUMBER" : "TEXT"}`;
  const usual = kind === "bool" || initial === "" || initial === "0" ? "" : ` (${initial})`;
  return `  ${short === undefined ? "" : `-${short}, `}--${name}${value}\n      ${help}${usual}\n`;
}
