/** The guided tour: three opening scenes, then the steps of the walkthrough in order of time. */
import { useContext, useMemo } from "preact/hooks";
import english from "../../../../../docs/guides/walkthrough.md";
import chinese from "../../../../../docs/guides/walkthrough.zh-CN.md";
import { Button } from "../../ui/button.tsx";
import { isScene, type Place } from "../place.ts";
import { LanguageContext, type TextKey, useText } from "../text/text.ts";
import { type Layer, layersOf } from "./forms.ts";
import { Inside } from "./inside.tsx";
import { StepBar } from "./navigation.tsx";
import { type Frame, recordTour } from "./recording.ts";
import { SceneView } from "./scene-view.tsx";
import { Source } from "./source.tsx";
import { isRead, phaseOf, STEPS, type StepId } from "./steps.ts";
import { parseWalkthrough } from "./walkthrough.ts";

const WALKTHROUGHS = { en: parseWalkthrough(english), "zh-CN": parseWalkthrough(chinese) };

const WRITE_STEPS = STEPS.filter((step) => !isRead(step)).length;

/** Extra notes for some steps. They say what has happened since the previous step, or why the step numbers jump. */
const NOTES: Readonly<Record<StepId, TextKey>> = {
  1: "tour.note.1",
  14: "tour.note.14",
  23: "tour.note.23",
  21: "tour.note.21",
  25: "tour.note.25",
  28: "tour.note.28",
  13: "tour.note.13",
  20: "tour.note.20",
  22: "tour.note.22",
  R1: "tour.note.R1",
  R3: "tour.note.R3",
  R4: "tour.note.R4",
  R5: "tour.note.R5",
};

type TourProps = { readonly place: Place; readonly onTakeOver: (frame: Frame) => void };

export function Tour({ place, onTakeOver }: TourProps) {
  return (
    <>
      <StepBar place={place} />
      {isScene(place.step) ? <SceneView scene={place.step} /> : <StepView id={place.step} onTakeOver={onTakeOver} />}
    </>
  );
}

function StepView({ id, onTakeOver }: { id: StepId; onTakeOver: TourProps["onTakeOver"] }) {
  const t = useText();
  const frames = useMemo(recordTour, []);
  const frame = frames.find(({ step }) => step.id === id)!;
  const text = WALKTHROUGHS[useContext(LanguageContext)].find((row) => row.id === id)!;
  const note = NOTES[id];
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
            {t(isRead(frame.step) ? "tour.stepN" : "tour.stepOf", { number: id, count: WRITE_STEPS })}{" "}
            <span class="muted">{t(`tour.phase.${phaseOf(frame.step)}`)}</span>
          </h2>
          {note && <p class="pg-note">{t(note)}</p>}
          <p class="pg-step-what">
            <Markdown text={text.what} />
          </p>
          <p class="muted">
            <Markdown text={text.why} />
          </p>
        </section>
        <Source step={id} />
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

/** Renders the text of a step. It supports only code spans, which are the only markup in the walkthrough's tables. */
function Markdown({ text }: { text: string }) {
  return <>{text.split("`").map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>))}</>;
}
