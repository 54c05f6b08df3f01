/** The five logs, aligned by index. Three lines under each show how far it is stored, committed and applied. */
import { useLayoutEffect, useRef } from "preact/hooks";
import { Card } from "../../ui/layout.tsx";
import { Empty } from "../../ui/states.tsx";
import type { MemberState } from "../model/state.ts";
import { writeText } from "../text/explain.ts";
import { useText } from "../text/text.ts";
import { logColumns } from "./log-columns.ts";
import { RoleName } from "./member-panel.tsx";

const MARKS = ["stored", "committed", "applied"] as const;
const TERM_COLORS = 5;

export function Logs({ members }: { members: readonly MemberState[] }) {
  const t = useText();
  const columns = logColumns(members);
  const scroller = useRef<HTMLElement>(null);
  useLayoutEffect(() => scroller.current?.scrollTo({ left: scroller.current.scrollWidth }), [columns.at(-1)?.index]);
  const legend = (
    <ul class="pg-legend">
      {MARKS.map((mark) => (
        <li key={mark}>
          <i class={`pg-mark pg-mark-${mark}`} />
          {t(mark)}
        </li>
      ))}
    </ul>
  );
  return (
    <Card title={t("logs")} actions={legend}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <section class="pg-logs" ref={scroller} tabIndex={0} aria-label={t("logs.table")}>
        {columns.length === 0 ? (
          <Empty title={t("logs.empty")} icon="raft">
            {t("logs.emptyHint")}
          </Empty>
        ) : (
          <table>
            <thead>
              <tr>
                <th scope="col">{t("index")}</th>
                {columns.map(({ index, isGap }) => (
                  <th key={index} scope="col">
                    {isGap ? `\u2026${index}` : index}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {members.map((member) => (
                <tr key={member.id}>
                  <RowHeader member={member} />
                  {columns.map(({ index }) => (
                    <Cell key={index} member={member} index={index} />
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        )}
      </section>
    </Card>
  );
}

function RowHeader({ member }: { member: MemberState }) {
  const t = useText();
  return (
    <th scope="row">
      <span class="pg-log-name">
        {member.id} <RoleName member={member} />
      </span>
      <span class="pg-log-marks">
        {MARKS.map((mark) => (
          <span key={mark} title={t(mark)}>
            <i class={`pg-mark pg-mark-${mark}`} />
            <span class="sr-only">{` ${t(mark)} `}</span>
            {member[mark]}
          </span>
        ))}
      </span>
    </th>
  );
}

/** Returns the style that gives an entry the colour of its term. */
export function termStyle(term: number): Record<string, string> {
  return { "--pg-term": `var(--series-${((term - 1) % TERM_COLORS) + 1})` };
}

function Cell({ member, index }: { member: MemberState; index: number }) {
  const t = useText();
  const entry = member.entries[index - member.compacted - 1];
  if (entry === undefined && index > member.compacted) return <td />;
  return (
    <td>
      {entry === undefined ? (
        <span class="pg-entry pg-entry-snapshot">{t("snapshot")}</span>
      ) : (
        <span class={index > member.stored ? "pg-entry pg-entry-unstored" : "pg-entry"} style={termStyle(entry.term)}>
          <b>{entry.write === undefined ? t("emptyEntry") : writeText(entry.write)}</b>{" "}
          {t("termN", { term: entry.term })}
        </span>
      )}
      {MARKS.map((mark) => (
        <i key={mark} class={index <= member[mark] ? `pg-mark pg-mark-${mark}` : "pg-mark"} />
      ))}
    </td>
  );
}
