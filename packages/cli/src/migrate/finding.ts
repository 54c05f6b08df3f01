/** The findings of `quorate migrate check`, and helpers that format their text. */
import { idToHex } from "@quorate/base";
import { printable, redactText } from "@quorate/flags";
import type { Member } from "@quorate/proto";

/** ok: no action needed. look: a warning. stop: must be fixed first. These strings are part of the output. */
export type Mark = "ok" | "look" | "stop";

export type Finding = {
  readonly mark: Mark;
  /** The subject, such as "versions". */
  readonly about: string;
  readonly text: string;
};

/** Constructors for the findings about one subject. */
export type Reporter = Readonly<Record<Mark, (text: string) => Finding>>;

export function about(subject: string): Reporter {
  const report = (mark: Mark) => (text: string) => ({ mark, about: subject, text });
  return { ok: report("ok"), look: report("look"), stop: report("stop") };
}

/** Makes text from the cluster, such as a name or URL, safe to print in a message or a shell comment. */
export function sanitize(text: string): string {
  return printable(redactText(text));
}

/** The member's name, or its ID if it has none yet. */
export function nameOf({ name, ID }: Pick<Member, "name" | "ID">): string {
  return name === "" ? idToHex(ID) : sanitize(name);
}

/** Joins texts as in "m1, m2 and m3". */
export function listed(texts: readonly string[]): string {
  return texts.length < 2 ? texts.join("") : `${texts.slice(0, -1).join(", ")} and ${texts.at(-1)}`;
}
