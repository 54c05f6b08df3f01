/** Shows one member's Raft state, data and queues. For a leader it also shows the progress of each follower. */
import type { Message } from "@quorate/proto";
import type { ComponentChildren } from "preact";
import { Card, Facts } from "../../ui/layout.tsx";
import { type MemberId, TICK_MS } from "../model/settings.ts";
import type { MemberState } from "../model/state.ts";
import { messageTitle, writeText } from "../text/explain.ts";
import { useText } from "../text/text.ts";

export function MemberPanel({ member }: { member: MemberState }) {
  const t = useText();
  const { id, role, electionTimer: timer } = member;
  const nameOf = (other: MemberId): string => (other === 0 ? t("none") : t("memberN", { member: other }));
  const messages = (list: readonly Message[]) => <Chips texts={list.map(messageTitle)} />;
  const facts: [string, ComponentChildren][] = [
    [t("term"), member.term],
    [t("vote"), nameOf(member.vote)],
  ];
  if (timer !== undefined) {
    const left = Math.max(0, timer.timeout - timer.elapsed) * TICK_MS;
    facts.push([t("leader"), nameOf(member.leader)]);
    facts.push([t("timer"), t("timerLeft", { left, timeout: timer.timeout * TICK_MS })]);
  }
  facts.push([t("store"), <Chips key="store" texts={[...member.store].map((pair) => pair.join("=")).sort()} />]);
  if (role !== "stopped") {
    facts.push([t("waiting"), <Chips key="waiting" texts={member.waitingRequests.map(writeText)} />]);
    if (member.outbox.length > 0) facts.push([t("outbox"), messages(member.outbox)]);
    facts.push([t("afterSync"), messages(member.afterSync)]);
  }
  return (
    <Card title={t("memberN", { member: id })} actions={<RoleName member={member} />}>
      <div class="pg-panel">
        <Facts items={facts} />
        {role === "leader" && <ProgressTable member={member} />}
      </div>
    </Card>
  );
}

export function RoleName({ member: { role } }: { member: MemberState }) {
  return <span class={`pg-role pg-role-${role}`}>{useText()(`role.${role}`)}</span>;
}

function Chips({ texts }: { texts: readonly string[] }) {
  const t = useText();
  if (texts.length === 0) return <span class="muted">{t("none")}</span>;
  return (
    <span class="pg-chips">
      {texts.map((text, i) => (
        <code key={i}>{text}</code>
      ))}
    </span>
  );
}

function ProgressTable({ member: { progress } }: { member: MemberState }) {
  const t = useText();
  return (
    <table class="pg-progress">
      <caption>{t("progress")}</caption>
      <thead>
        <tr>
          {[t("member"), "match", "next", t("state")].map((title) => (
            <th key={title} scope="col">
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {progress.map(({ id, match, next, state }) => (
          <tr key={id}>
            <th scope="row">{id}</th>
            <td>{match}</td>
            <td>{next}</td>
            <td class={state === "replicate" ? undefined : "pg-warn"}>{state}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
