/** One line of what was found out about a cluster. */

/** ok: fits. look: go on if you know why it is so. stop: mend this first. */
export type Mark = "ok" | "look" | "stop";

export type Finding = {
  readonly mark: Mark;
  /** A word or two: "versions". */
  readonly about: string;
  readonly text: string;
};

/** Findings about one subject. */
export type Say = Readonly<Record<Mark, (text: string) => Finding>>;

export function about(subject: string): Say {
  const say = (mark: Mark) => (text: string) => ({ mark, about: subject, text });
  return { ok: say("ok"), look: say("look"), stop: say("stop") };
}
