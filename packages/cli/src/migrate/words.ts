/** Texts of a cluster, such as names and URLs, in our sentences: they stay texts there, whatever is in them. */

import { idToHex } from "@quorate/base";
import { printable, redactText } from "@quorate/flags";
import type { Member } from "@quorate/proto";

/** Within a sentence, or a comment of a shell. */
export function shown(text: string): string {
  return printable(redactText(text));
}

/** "m1"; the id of one that has no name yet. */
export function nameOf({ name, ID }: Pick<Member, "name" | "ID">): string {
  return name === "" ? idToHex(ID) : shown(name);
}

/** "m1, m2 and m3" */
export function listed(texts: readonly string[]): string {
  return texts.length < 2 ? texts.join("") : `${texts.slice(0, -1).join(", ")} and ${texts.at(-1)}`;
}

/** "1 member", "3 members" */
export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? "" : "s"}`;
}
