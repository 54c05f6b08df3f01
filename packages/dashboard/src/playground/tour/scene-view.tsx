/** An opening scene of the tour, which explains one Raft concept with three captioned pictures. */
import { useMemo } from "preact/hooks";
import { termStyle } from "../board/logs.tsx";
import { Members } from "../board/stage.tsx";
import type { MemberState } from "../model/state.ts";
import { writeText } from "../text/explain.ts";
import { useText } from "../text/text.ts";
import { recordScene, type Scene } from "./scenes.ts";

export function SceneView({ scene }: { scene: Scene }) {
  const t = useText();
  const panels = useMemo(() => recordScene(scene), [scene]);
  return (
    <section class="card pg-scene">
      <div aria-live="polite">
        <h2>{t(`scene.${scene}`)}</h2>
        <p>{t(`scene.${scene}.text`)}</p>
      </div>
      <ol>
        {([1, 2, 3] as const).map((number) => {
          const { state, member } = panels[number - 1]!;
          return (
            <li key={`${scene}${number}`}>
              <p>
                <b>{number}.</b> {t(`scene.${scene}.${number}`, { member })}
              </p>
              <Members state={state} />
              {state.members.map((each) => (
                <ShortLog key={each.id} member={each} />
              ))}
            </li>
          );
        })}
      </ol>
      <p class="muted small">{t("scene.legend")}</p>
    </section>
  );
}

function ShortLog({ member: { id, entries, committed } }: { member: MemberState }) {
  const t = useText();
  return (
    <div class="pg-short-log">
      <span class="muted">{t("memberN", { member: id })}</span>
      {entries.map(({ index, term, write }) => (
        <span key={index} class={index > committed ? "pg-entry pg-entry-unstored" : "pg-entry"} style={termStyle(term)}>
          {write === undefined ? t("emptyEntry") : writeText(write)}
          <sub>{term}</sub>
        </span>
      ))}
    </div>
  );
}
