/** The guided tour: one step of the walkthrough, beside the recording of the model at that step. */
import { useSignal } from "@preact/signals";
import { useContext, useMemo } from "preact/hooks";
import english from "../../../../../docs/walkthrough.md";
import chinese from "../../../../../docs/walkthrough.zh-CN.md";
import { Button } from "../../ui/button.tsx";
import { Card, Segmented } from "../../ui/layout.tsx";
import { Logs } from "../board/logs.tsx";
import { MemberPanel } from "../board/member-panel.tsx";
import { Messages, packetToShow } from "../board/messages.tsx";
import { Stage } from "../board/stage.tsx";
import { useShortcuts } from "../browser.ts";
import type { MemberId } from "../model/settings.ts";
import type { Packet } from "../model/state.ts";
import { go, hrefOf, type Place } from "../place.ts";
import { explainEvent } from "../text/explain.ts";
import { LanguageContext, useText } from "../text/text.ts";
import { FOLLOWER, type Frame, LEADER, recordTour } from "./recording.ts";
import { isOfFollower, PARTS, type Part } from "./steps.ts";
import { parseWalkthrough } from "./walkthrough.ts";

const WALKTHROUGHS = { en: parseWalkthrough(english), "zh-CN": parseWalkthrough(chinese) };

type TourProps = { readonly place: Place; readonly onTakeOver: (frame: Frame) => void };

export function Tour({ place, onTakeOver }: TourProps) {
  const t = useText();
  const byTime = useMemo(recordTour, []);
  const frames = place.order === "time" ? byTime : byTime.toSorted((a, b) => a.step.number - b.step.number);
  const at = frames.findIndex(({ step }) => step.number === place.step);
  const [previous, frame, next] = [frames[at - 1], frames[at]!, frames[at + 1]];
  const show = (other: Frame | undefined): void => other && go({ ...place, step: other.step.number });
  useShortcuts({ arrowleft: () => show(previous), arrowright: () => show(next) });
  return (
    <>
      <section class="pg-controls" aria-label={t("controls")}>
        <Button disabled={previous === undefined} onClick={() => show(previous)} aria-keyshortcuts="ArrowLeft">
          {t("tour.previous")}
        </Button>
        <Button kind="primary" disabled={next === undefined} onClick={() => show(next)} aria-keyshortcuts="ArrowRight">
          {t("tour.next")}
        </Button>
        <Segmented<Place["order"]>
          label={t("tour.order")}
          value={place.order}
          options={[
            { value: "number", label: t("tour.byNumber") },
            { value: "time", label: t("tour.byTime") },
          ]}
          onChange={(order) => go({ ...place, order })}
        />
        <span class="pg-clock" />
        <Button kind="quiet" icon="play" onClick={() => onTakeOver(frame)}>
          {t("tour.takeOver")}
        </Button>
      </section>
      <nav class="pg-steps" aria-label={t("tour.steps")}>
        {frames.map(({ step: { number } }, i) => (
          <a
            key={number}
            class={i < at ? "pg-step-done" : undefined}
            href={hrefOf({ ...place, step: number })}
            aria-label={t("tour.stepN", { number })}
            aria-current={i === at ? "step" : undefined}
          >
            {number}
          </a>
        ))}
      </nav>
      <div class="pg-board pg-board-tour">
        <StepCard frame={frame} previous={previous} byTime={byTime} />
        <Recording frame={frame} />
      </div>
    </>
  );
}

/** The board at one step. What the reader selects in it lasts until the next step. */
function Recording({ frame }: { frame: Frame }) {
  const { state } = frame;
  const choice = useSignal<{ frame?: Frame; member?: MemberId; packet?: Packet }>({});
  const chosen = choice.value.frame === frame ? choice.value : {};
  const choose = (change: { member?: MemberId; packet?: Packet }): void => {
    choice.value = { ...chosen, ...change, frame };
  };
  const selected = chosen.member ?? frame.member;
  const shownPacket = packetToShow(state, chosen.packet);
  const onPacket = (packet: Packet): void => choose({ packet });
  const onMember = (member: MemberId): void => choose({ member });
  return (
    <>
      <Stage state={state} selected={selected} shownPacket={shownPacket} onMember={onMember} onPacket={onPacket} />
      <Logs members={state.members} />
      <MemberPanel member={state.members[selected - 1]!} />
      <Messages state={state} shownPacket={shownPacket} onPacket={onPacket} />
    </>
  );
}

type StepCardProps = { frame: Frame; previous: Frame | undefined; byTime: readonly Frame[] };

function StepCard({ frame, previous, byTime }: StepCardProps) {
  const t = useText();
  const { step, member, elapsedMs, state } = frame;
  const text = WALKTHROUGHS[useContext(LanguageContext)][step.number - 1]!;
  const before = byTime[byTime.indexOf(frame) - 1];
  const isBack = previous !== undefined && byTime.indexOf(previous) > byTime.indexOf(frame);
  const events = before ? state.events.slice(before.state.events.length) : state.events.slice(-1);
  return (
    <Card title={t("tour.stepOf", { number: step.number, count: byTime.length })}>
      <div class="pg-step" aria-live="polite">
        <p class="muted small">{text.section}</p>
        <p class="pg-step-what">
          <Markdown text={text.what} />
        </p>
        {before !== undefined && before !== previous && (
          <p class="pg-note">{t(isBack ? "tour.earlier" : "tour.later", { number: before.step.number })}</p>
        )}
        {before === undefined && <p class="pg-note">{t("tour.intro")}</p>}
        <Path current={step.part} />
        <h3>{t("tour.why")}</h3>
        <p>
          <Markdown text={text.why} />
        </p>
        <h3>{t("tour.seen")}</h3>
        <p>
          {[
            t("tour.seenAt", { member, ms: elapsedMs }),
            ...events.map((event) => explainEvent(t, event)),
            t(step.isInLibrary ? "tour.inLibrary" : "tour.inModel"),
          ].join(" ")}
        </p>
        <h3>{t("tour.where")}</h3>
        <p class="small">
          <Markdown text={text.where} />
        </p>
      </div>
    </Card>
  );
}

function Path({ current }: { current: Part }) {
  const t = useText();
  return (
    <div class="pg-path" role="img" aria-label={`${t("tour.path")}: ${t(`part.${current}`)}`}>
      {[LEADER, FOLLOWER].map((member) => (
        <div key={member}>
          <b>{`${t(member === LEADER ? "role.leader" : "role.follower")} ${member}`}</b>
          <div>
            {PARTS.filter((part) => isOfFollower(part) === (member === FOLLOWER)).map((part) => (
              <span key={part} class={part === current ? "pg-path-current" : undefined}>
                {t(`part.${part}`)}
              </span>
            ))}
          </div>
        </div>
      ))}
    </div>
  );
}

/** Code spans are the only markup in the walkthrough's tables. */
function Markdown({ text }: { text: string }) {
  return <>{text.split("`").map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>))}</>;
}
