/**
 * Draws the recorded contents of each box in the tour's picture, such as the WAL. Coordinates are relative to the box.
 */
import { type Entry, type Message, messageTypeName } from "@quorate/proto";
import type { ComponentChildren } from "preact";
import { MEMBER_IDS, type MemberId } from "../model/settings.ts";
import type { LogEntry, MemberState } from "../model/state.ts";
import { messageTitle, writeText } from "../text/explain.ts";
import { type Translate, useText } from "../text/text.ts";
import type { Part } from "./layout.ts";
import { FOLLOWER, type Frame, LEADER } from "./recording.ts";
import { type Form, hasReached, isRead, type Step, TASKS } from "./steps.ts";

type ContentsProps = {
  readonly part: Part;
  readonly member: MemberState;
  readonly frame: Frame;
  readonly width: number;
  /** True if the moving marker that represents the request is in this box. */
  readonly isHere: boolean;
};

const SECOND_LINE = 41;
const NOTHING = "\u2013";
const CHECK = "\u2713";
const CHIP_PITCH = 22;

export function Contents(props: ContentsProps) {
  return <>{contentsOf(props, useText())}</>;
}

function contentsOf({ part, member, frame, width, isHere }: ContentsProps, t: Translate): ComponentChildren {
  const { step } = frame;
  const corner = (text: string, y = 16) => <Label x={width - 6} y={y} text={text} isAtEnd />;
  const line = (text: string) => <Label x={7} y={SECOND_LINE} text={text} />;
  switch (part) {
    case "api":
      return isClientWaiting(member, step) && line(t("tour.clientWaits"));
    case "store":
      return [corner(`applied ${member.applied}`), line(`{${[...member.store].map((pair) => pair.join("="))}}`)];
    case "wal":
    case "storage":
      return <Entries x={7} y={27} entries={member.entries.filter(({ index }) => index <= member.stored)} />;
    case "raftNode":
      return <Tasks current={member.id === LEADER ? step.task : undefined} />;
    case "outQueue":
      return !isHere && corner(summary(member.unflushed.filter(({ to }) => Number(to) === FOLLOWER)));
    case "term":
      return corner(`${member.term}`, 13);
    case "role":
      return corner(member.role, 13);
    case "member":
    case "config":
      return corner(hasReached(step, `leader.${part}`) ? CHECK : "?", 13);
    case "match":
      return <Matches member={member} />;
    case "acks":
      return <ReadAcks acks={frame.readAcks} />;
    case "raftLog":
      return <RaftLog member={member} isCommitting={member.id === LEADER && step.id === 13} />;
    case "msgs":
      return [
        member.outbox.length > 1 && (
          <Label key="count" x={width - 3} y={47} text={`\u00d7${member.outbox.length}`} isAtEnd />
        ),
        heldBack(member, step),
        setAside(member, t),
      ];
    case "ready":
      return <ReadyFields member={member} />;
    case "raft":
      return (
        member.id === LEADER &&
        (step.id === "R3" || step.id === "R4") && <Label x={8} y={75} text={`read index ${member.committed}`} />
      );
    case "proposeC":
    case "commitC":
    case "transport":
    case "peer":
    case "inQueue":
    case "node":
    case "propc":
    case "recvc":
      return undefined;
  }
}

function isClientWaiting({ id, waitingRequests }: MemberState, step: Step): boolean {
  if (isRead(step)) return id === FOLLOWER && step.route.at(-1) !== "follower.api";
  return id === LEADER && (step.id === 1 || waitingRequests.length > 0);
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

function Tasks({ current }: { current: Step["task"] }) {
  return (
    <>
      {TASKS.map((task, i) => (
        <g
          key={task}
          class={task === current ? "pg-task pg-task-current" : "pg-task"}
          transform={`translate(${4 + 53 * i} 27)`}
        >
          <rect width={51} height={18} rx={3} />
          <text x={25.5} y={13}>
            {task}
          </text>
        </g>
      ))}
    </>
  );
}

/** Draws the leader's match index for each member. Members that have saved the tour's put are highlighted. */
function Matches({ member: { progress, entries } }: { member: MemberState }) {
  const written = entries.find(({ write }) => write !== undefined)?.index;
  return (
    <>
      {progress.map(({ id, match }) => (
        <MemberChip key={id} id={id} text={`${match}`} form={match === written ? "entry" : undefined} />
      ))}
    </>
  );
}

function ReadAcks({ acks }: { acks: readonly MemberId[] }) {
  return (
    <>
      {MEMBER_IDS.map((id) =>
        acks.includes(id) ? (
          <MemberChip key={id} id={id} text={CHECK} form="MsgHeartbeat" />
        ) : (
          <MemberChip key={id} id={id} text="?" />
        ),
      )}
    </>
  );
}

/** Draws a value below the name of a member. If `form` is set, the value gets the colour of that message or entry. */
function MemberChip({ id, text, form }: { id: MemberId; text: string; form?: Form | undefined }) {
  return (
    <g class={form ? `pg-chip pg-form-${form}` : "pg-chip"} transform={`translate(${33 + 18 * id} 0)`}>
      <text class="pg-value-quiet" y={12}>{`m${id}`}</text>
      <rect x={-7.5} y={15} width={15} height={14} rx={3} />
      <text y={26}>{text}</text>
    </g>
  );
}

/**
 * Draws the log's stable and unstable entries. An entry becomes stable when the member has saved it and then called
 * `advance`.
 */
function RaftLog({ member, isCommitting }: { member: MemberState; isCommitting: boolean }) {
  const { entries, stored, committed, ready } = member;
  const firstUnstable = ready?.entries[0]?.index ?? stored + 1;
  return (
    <>
      <Entries x={7} y={27} entries={entries.filter(({ index }) => index < firstUnstable)} />
      <Label x={7} y={58} text="stable" isQuiet />
      <rect class="pg-unstable" x={66} y={25} width={56} height={22} rx={4} />
      <Entries x={69} y={27} entries={entries.filter(({ index }) => index >= firstUnstable)} />
      <Label x={68} y={58} text="unstable" isQuiet />
      <g class={isCommitting ? "pg-changed" : undefined}>
        <Label x={7} y={69} text={`commit ${committed}`} />
      </g>
    </>
  );
}

/** Draws each entry as its index. The entry of the tour's put is highlighted. */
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

/**
 * Draws the name of the MsgAppResp that is waiting for the disk write. It draws nothing if the tour's moving marker
 * already shows that message.
 */
function heldBack({ afterSync, ready }: MemberState, { form }: Step): ComponentChildren {
  const held = afterSync.find((message) => !ready?.messages.includes(message));
  return held && form !== "MsgAppResp" && <Label x={7} y={29} text={messageTitle(held)} />;
}

/**
 * Draws the MsgAppResp with which the leader acknowledges its own entries. Raft holds this message back until the
 * leader has saved the entries and called `advance`.
 */
function setAside({ id, role, ready }: MemberState, t: Translate): ComponentChildren {
  if (role !== "leader" || !ready?.entries.length) return undefined;
  return (
    <g key="aside">
      <Label x={7} y={29} text={`MsgAppResp ${id}\u2192${id}`} isQuiet />
      <Label x={7} y={43} text={t("tour.setAside")} isQuiet />
    </g>
  );
}

function ReadyFields({ member: { ready } }: { member: MemberState }) {
  if (ready === undefined) return null;
  const indexes = (entries: readonly Entry[]): string => entries.map(({ index }) => `entry ${index}`).join() || NOTHING;
  const [read] = ready.readStates;
  const fields = [
    ["save", ready.entries.length === 0 && ready.hardState ? "HardState" : indexes(ready.entries)],
    ["send", summary(ready.messages) || NOTHING],
    read === undefined ? ["publish", indexes(ready.committedEntries)] : ["readStates", `index ${read.index}`],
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

/** Returns the type and the number of `messages`. Within one step of the tour, they all have the same type. */
function summary(messages: readonly Message[]): string {
  const name = messages[0] === undefined ? "" : messageTypeName(messages[0].type);
  return messages.length > 1 ? `${name} \u00d7${messages.length}` : name;
}
