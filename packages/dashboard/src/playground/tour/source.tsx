/** The lines of source that run in a step. The build has extracted them. */
import { useText } from "../text/text.ts";
import type { StepId } from "./steps.ts";

/** tools/package/tour-excerpts.ts writes the excerpts in this shape. */
type Excerpt = {
  readonly step: StepId;
  readonly file: string;
  readonly lines: readonly { readonly number: number; readonly text: string; readonly isFocus: boolean }[];
};

const EXCERPTS = JSON.parse(TOUR_EXCERPTS_JSON) as readonly Excerpt[];
/** Captures a comment. */
const COMMENT = /((?:^|\s)\/[/*].*)/;

export function Source({ step }: { step: StepId }) {
  const t = useText();
  const excerpt = EXCERPTS.find((each) => each.step === step);
  if (excerpt === undefined) return null;
  return (
    <section class="card pg-source" aria-label={t("tour.source")} lang="en">
      <h3>{`packages/${excerpt.file}`}</h3>
      {excerpt.lines.map(({ number, text, isFocus }) => {
        const [code, comment] = text.split(COMMENT);
        return (
          <div key={number} class={isFocus ? "pg-line pg-line-focus" : "pg-line"}>
            <span class="muted">{number}</span>
            <span>
              {code}
              <i class="muted">{comment}</i>
            </span>
          </div>
        );
      })}
    </section>
  );
}
