/** What each part of a member holds at one step. It is read from the recording, and drawn relative to the part. */
import { type Entry, type Message, messageTypeName } from "@quorate/proto";
import type { ComponentChildren } from "preact";
import type { LogEntry, MemberState } from "../model/state.ts";
import { messageTitle, writeText } from "../text/explain.ts";
import { type Translate, useText } from "../text/text.ts";
import type { Part } from "./layout.ts";
import { LEADER } from "./recording.ts";
import { PHASES, type Step } from "./steps.ts";

type ContentsProps = {
  readonly part: Part;
  readonly member: MemberState;
  readonly step: Step;
  readonly width: number;
  /** The request is in this part, and covers the right end of its first line. */
  readonly isHere: boolean;
  /** The request has been here before. */
  readonly isDone: boolean;
};

const SECOND_LINE = 41;
const NOTHING = "\u2013";
const CHIP_PITCH = 22;

export function Contents(props: ContentsProps) {
  return <>{contentsOf(props, useText())}</>;
}

function contentsOf({ part, member, step, width, isHere, isDone }: ContentsProps, t: Translate): ComponentChildren {
  const corner = (text: string, y = 17) => !isHere && <Label x={width - 6} y={y} text={text} isAtEnd />;
  const line = (text: string) => <Label x={7} y={SECOND_LINE} text={text} />;
  const isWaiting = member.id === LEADER && (step.number === 1 || member.waitingRequests.length > 0);
  // The leader's save is a step of its own.
  const isSaving = member.id !== LEADER && member.isSyncing;
  switch (part) {
    case "api":
      return isWaiting && line(t("tour.clientWaits"));
    case "store":
      return [corner(`applied ${member.applied}`), line(`{${[...member.store].map((pair) => pair.join("="))}}`)];
    case "wal":
      return [corner(isSaving ? "fdatasync\u2026" : ""), walOf(member)];
    case "raftNode":
      return <Phases current={member.id === LEADER ? step.phase : isSaving ? "save" : undefined} />;
    case "streamOut":
      return member.unflushed.length > 0 && corner(`${member.unflushed.length} queued`);
    case "term":
      return corner(`${member.term}`, 15);
    case "role":
      return corner(member.role, 15);
    case "member":
    case "config":
      return isDone && corner("\u2713", 15);
    case "match":
      return corner(member.progress.map(({ match }) => match).join(" "), 15);
    case "raftLog":
      return [corner(`commit ${member.committed}`), <RaftLog key="log" member={member} />];
    case "msgs":
      return outboxesOf(member).map((text, i) => <Label key={text} x={7} y={35 + 13 * i} text={text} />);
    case "ready":
      return <ReadyFields member={member} />;
    case "proposeC":
    case "commitC":
    case "transport":
    case "streamIn":
    case "node":
    case "propc":
    case "recvc":
    case "raft":
      return undefined;
  }
}

type LabelProps = { x: number; y: number; text: string; isQuiet?: boolean; isAtEnd?: boolean };

export function Label({ x, y, text, isQuiet, isAtEnd }: LabelProps) {
  return (
    <text
      class={isQuiet ? "pg-value pg-value-quiet" : "pg-value"}
      x={x}
      y={y}
      text-anchor={isAtEnd ? "end" : undefined}
    >
      {text}
    </text>
  );
}

function Phases({ current }: { current: Step["phase"] }) {
  return (
    <>
      {PHASES.map((phase, i) => (
        <g
          key={phase}
          class={phase === current ? "pg-phase pg-phase-current" : "pg-phase"}
          transform={`translate(${6 + 62 * i} 27)`}
        >
          <rect width={59} height={18} rx={3} />
          <text x={29.5} y={13}>
            {phase}
          </text>
        </g>
      ))}
    </>
  );
}

function walOf({ entries, stored }: MemberState): ComponentChildren {
  return <Entries x={7} y={27} entries={entries.filter(({ index }) => index <= stored)} />;
}

/** An entry is stable once the Ready that saves it has been advanced. */
function RaftLog({ member: { entries, stored, ready } }: { member: MemberState }) {
  const firstUnstable = ready?.entries[0]?.index ?? stored + 1;
  return (
    <>
      <Entries x={9} y={32} entries={entries.filter(({ index }) => index < firstUnstable)} />
      <Label x={7} y={67} text="stable" isQuiet />
      <rect class="pg-unstable" x={66} y={28} width={64} height={26} rx={4} />
      <Entries x={71} y={32} entries={entries.filter(({ index }) => index >= firstUnstable)} />
      <Label x={71} y={67} text="unstable" isQuiet />
    </>
  );
}

/** Entries by their indexes. The one of the request has the colour of its form. */
function Entries({ x, y, entries }: { x: number; y: number; entries: readonly LogEntry[] }) {
  return (
    <>
      {entries.map(({ index, write }, i) => (
        <g
          key={index}
          class={write ? "pg-chip pg-form-entry" : "pg-chip"}
          transform={`translate(${x + CHIP_PITCH * i} ${y})`}
        >
          {write && <title>{writeText(write)}</title>}
          <rect width={19} height={18} rx={3} />
          <text x={9.5} y={13}>
            {index}
          </text>
        </g>
      ))}
    </>
  );
}

function outboxesOf({ outbox, afterSync, ready }: MemberState): string[] {
  const afterAppend = afterSync.filter((message) => !ready?.messages.includes(message));
  return [...afterAppend.map(messageTitle), summary(outbox)].filter((text) => text !== "");
}

function ReadyFields({ member: { ready } }: { member: MemberState }) {
  if (ready === undefined) return null;
  const indexes = (entries: readonly Entry[]): string => entries.map(({ index }) => `entry ${index}`).join() || NOTHING;
  const fields = [
    ["save", ready.entries.length === 0 && ready.hardState ? "HardState" : indexes(ready.entries)],
    ["send", summary(ready.messages) || NOTHING],
    ["publish", indexes(ready.committedEntries)],
  ] as const;
  return (
    <>
      {fields.map(([name, value], i) => (
        <g key={name}>
          <Label x={7} y={33 + 28 * i} text={name} isQuiet />
          <Label x={7} y={45 + 28 * i} text={value} />
        </g>
      ))}
    </>
  );
}

/** The messages of one step all have the same type. */
function summary(messages: readonly Message[]): string {
  const name = messages[0] === undefined ? "" : messageTypeName(messages[0].type);
  return messages.length > 1 ? `${name} \u00d7${messages.length}` : name;
}
