/** The guided tour: three opening scenes, then the steps of the walkthrough in order of time. */
import { useContext, useMemo } from "preact/hooks";
import english from "../../../../../docs/walkthrough.md";
import chinese from "../../../../../docs/walkthrough.zh-CN.md";
import { Button } from "../../ui/button.tsx";
import { useShortcuts } from "../browser.ts";
import { go, hrefOf, type Place, TOUR_PAGES, type TourPage } from "../place.ts";
import { LanguageContext, type TextKey, useText } from "../text/text.ts";
import { type Layer, layersOf } from "./forms.ts";
import { Inside } from "./inside.tsx";
import { type Frame, recordTour } from "./recording.ts";
import { SceneView } from "./scene-view.tsx";
import { Source } from "./source.tsx";
import { parseWalkthrough } from "./walkthrough.ts";

const WALKTHROUGHS = { en: parseWalkthrough(english), "zh-CN": parseWalkthrough(chinese) };

/** Where the numbers and the order of time differ. */
const NOTES: Readonly<Record<number, TextKey>> = {
  1: "tour.note.1",
  14: "tour.note.14",
  23: "tour.note.23",
  21: "tour.note.21",
  25: "tour.note.25",
  28: "tour.note.28",
  13: "tour.note.13",
  20: "tour.note.20",
  22: "tour.note.22",
};

type TourProps = { readonly place: Place; readonly onTakeOver: (frame: Frame) => void };

export function Tour({ place, onTakeOver }: TourProps) {
  const t = useText();
  const at = TOUR_PAGES.indexOf(place.step);
  const [previous, next] = [TOUR_PAGES[at - 1], TOUR_PAGES[at + 1]];
  const show = (step: TourPage | undefined): void => {
    if (step !== undefined) go({ ...place, step });
  };
  useShortcuts({ arrowleft: () => show(previous), arrowright: () => show(next) });
  return (
    <>
      <section class="pg-tour-controls" aria-label={t("controls")}>
        <Button disabled={previous === undefined} onClick={() => show(previous)} aria-keyshortcuts="ArrowLeft">
          {t("tour.previous")}
        </Button>
        <Button kind="primary" disabled={next === undefined} onClick={() => show(next)} aria-keyshortcuts="ArrowRight">
          {t("tour.next")}
        </Button>
        <nav class="pg-steps" aria-label={t("tour.steps")}>
          {TOUR_PAGES.map((step, i) => (
            <a
              key={step}
              class={i < at ? "pg-step-done" : undefined}
              href={hrefOf({ ...place, step })}
              aria-label={typeof step === "number" ? t("tour.stepN", { number: step }) : undefined}
              aria-current={i === at ? "step" : undefined}
            >
              {typeof step === "number" ? step : t(`scene.${step}`)}
            </a>
          ))}
        </nav>
      </section>
      {typeof place.step === "number" ? (
        <StepView number={place.step} onTakeOver={onTakeOver} />
      ) : (
        <SceneView scene={place.step} />
      )}
    </>
  );
}

function StepView({ number, onTakeOver }: { number: number; onTakeOver: TourProps["onTakeOver"] }) {
  const t = useText();
  const frames = useMemo(recordTour, []);
  const frame = frames.find(({ step }) => step.number === number)!;
  const text = WALKTHROUGHS[useContext(LanguageContext)][number - 1]!;
  const note = NOTES[number];
  return (
    <>
      <div class="card pg-picture">
        <Inside frame={frame} />
        <div class="pg-caption">
          <span class="muted small">{t("tour.request", { ms: frame.elapsedMs })}</span>
          <Layers layers={layersOf(frame, frames)} />
          <Button small kind="quiet" icon="play" onClick={() => onTakeOver(frame)}>
            {t("tour.takeOver")}
          </Button>
        </div>
      </div>
      <div class="pg-explanation">
        <section class="card pg-step" aria-live="polite">
          <h2>
            {t("tour.stepOf", { number, count: frames.length })} <span class="muted">{text.section}</span>
          </h2>
          {note && <p class="pg-note">{t(note)}</p>}
          <p class="pg-step-what">
            <Markdown text={text.what} />
          </p>
          <p class="muted">
            <Markdown text={text.why} />
          </p>
        </section>
        <Source step={number} />
      </div>
      <p class="pg-where muted small">
        {t("tour.where")} <Markdown text={text.where} />
      </p>
    </>
  );
}

function Layers({ layers: [outer, ...inner] }: { layers: readonly Layer[] }) {
  if (outer === undefined) return null;
  return (
    <span class={`pg-layer pg-form-${outer.form}`}>
      <b>{outer.form}</b> {outer.fields} <Layers layers={inner} />
    </span>
  );
}

/** Code spans are the only markup in the walkthrough's tables. */
function Markdown({ text }: { text: string }) {
  return <>{text.split("`").map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>))}</>;
}
