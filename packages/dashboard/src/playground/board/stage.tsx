/** The picture of the cluster: members with their roles and timers, links, and the messages on them. */
// biome-ignore-all lint/a11y: the rules assume HTML, but SVG has no buttons. axe-core checks the rendered page.
import type { ReadonlySignal } from "@preact/signals";
import { decodeMessage, type Message, MessageType } from "@quorate/proto";
import { isResponseMessage } from "@quorate/raft";
import { Card } from "../../ui/layout.tsx";
import { prefersReducedMotion } from "../browser.ts";
import type { MemberId } from "../model/settings.ts";
import { type ClusterState, linkKey, type MemberState, type Packet } from "../model/state.ts";
import { explainCluster, messageTitle } from "../text/explain.ts";
import { useText } from "../text/text.ts";
import { LINKS, MEMBER_RADIUS, placeOf, placeOnLane, TIMER_RADIUS, VIEW_BOX } from "./geometry.ts";

type StageProps = {
  readonly state: ClusterState;
  /** The clock while the model runs. Without it the picture stands still at the time of `state`. */
  readonly clock?: ReadonlySignal<number> | undefined;
  readonly selected?: MemberId;
  readonly shownPacket?: Packet | undefined;
  readonly onMember?: (id: MemberId) => void;
  readonly onPacket?: (packet: Packet) => void;
  readonly onLink?: (a: MemberId, b: MemberId) => void;
};

export function Stage(props: StageProps) {
  const t = useText();
  const { text, tone } = explainCluster(t, props.state);
  return (
    <Card title={t("cluster")}>
      <p class={`pg-status tone-${tone}`} role="status">
        {text}
      </p>
      <Members {...props} />
      <ul class="pg-legend">
        {(["timer", "request", "response", "unsent", "heartbeat"] as const).map((name) => (
          <li key={name}>
            <i class={`pg-sample-${name}`} />
            {t(`legend.${name}`)}
          </li>
        ))}
      </ul>
    </Card>
  );
}

/** Draws the cluster without its status and legend. It is interactive only if handlers are given. */
export function Members(props: StageProps) {
  const { state, selected, onMember, onLink } = props;
  const t = useText();
  return (
    <svg class="pg-stage" viewBox={VIEW_BOX} role="group" aria-label={t("cluster")}>
      {LINKS.map(([a, b]) => (
        <Link key={linkKey(a, b)} a={a} b={b} isCut={state.cutLinks.has(linkKey(a, b))} onLink={onLink} />
      ))}
      {state.members.map((member) => (
        <Member key={member.id} member={member} isSelected={member.id === selected} onMember={onMember} />
      ))}
      {state.members.map((member) => (
        <Waiting key={member.id} member={member} />
      ))}
      <Packets {...props} />
    </svg>
  );
}

type LinkProps = { a: MemberId; b: MemberId; isCut: boolean; onLink: StageProps["onLink"] };

/** Draws a link that can be clicked to cut or restore it. Keyboard users have buttons in the member's controls. */
function Link({ a, b, isCut, onLink }: LinkProps) {
  const t = useText();
  const [from, to] = [placeOf(a), placeOf(b)];
  const line = `M${from.x} ${from.y}L${to.x} ${to.y}`;
  const cross = `M${(from.x + to.x) / 2 - 5} ${(from.y + to.y) / 2 - 5}l10 10m0 -10l-10 10`;
  return (
    <g class={isCut ? "pg-link pg-link-cut" : "pg-link"} aria-hidden="true">
      <path class="pg-link-line" d={line} />
      {isCut && <path class="pg-link-cross" d={cross} />}
      {onLink && (
        <path class="pg-link-target" d={line} data-link={linkKey(a, b)} onClick={() => onLink(a, b)}>
          <title>{t(isCut ? "restoreLink" : "cutLink", { a, b })}</title>
        </path>
      )}
    </g>
  );
}

type MemberProps = { member: MemberState; isSelected: boolean; onMember: StageProps["onMember"] };

function Member({ member, isSelected, onMember }: MemberProps) {
  const t = useText();
  const { id, role, term, electionTimer: timer } = member;
  const { x, y } = placeOf(id);
  const left = timer === undefined ? 0 : Math.max(0, 1 - timer.elapsed / timer.timeout);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    onMember?.(id);
  };
  const asButton = { role: "button", tabindex: 0, "aria-pressed": isSelected, onKeyDown } as const;
  return (
    <g
      class={`pg-member pg-role-${role}`}
      transform={`translate(${x} ${y})`}
      {...(onMember ? asButton : { role: "img" })}
      aria-label={`${t("memberN", { member: id })} ${t(`role.${role}`)} ${t("termN", { term })}`}
      onClick={() => onMember?.(id)}
    >
      <circle class="pg-member-halo" r={TIMER_RADIUS + 6} />
      <circle class="pg-member-body" r={MEMBER_RADIUS} />
      {timer && <circle class="pg-timer" r={TIMER_RADIUS} pathLength={1} stroke-dasharray={`${left} 1`} />}
      <text class="pg-member-id" y={-13}>
        {id}
      </text>{" "}
      <text class="pg-member-role" y={6}>
        {t(`role.${role}`)}
      </text>{" "}
      <text y={23}>{t("termN", { term })}</text>
    </g>
  );
}

/**
 * Draws a member's pending work: waiting puts, a running disk sync and unsent messages. Screen readers skip this
 * drawing, because the member's panel lists the pending work as text.
 */
function Waiting({ member: { id, waitingRequests, isSyncing, outbox, afterSync } }: { member: MemberState }) {
  const t = useText();
  const { x, y } = placeOf(id);
  const flag = (dx: number, text: string) => (
    <g class="pg-flag" transform={`translate(${x + dx} ${y - 40})`}>
      <rect x={-18} y={-9} width={36} height={18} rx={4} />
      <text y={4}>{text}</text>
    </g>
  );
  const unsent = [...outbox, ...afterSync].filter(({ to }) => Number(to) !== id);
  return (
    <g class="pg-waiting" aria-hidden="true">
      {waitingRequests.length > 0 && flag(-34, "PUT")}
      {isSyncing && flag(34, t("syncing"))}
      {unsent.map((message, i) => {
        const start = placeOnLane(id, Number(message.to), 0);
        return (
          <g key={i} class="pg-unsent" transform={`translate(${start.x} ${start.y})`}>
            <Token message={message} isShown={false} />
          </g>
        );
      })}
    </g>
  );
}

/**
 * Draws the messages in flight. Only this component of the picture reads the clock, so no other component is redrawn in
 * every frame. The messages take no focus, because keyboard users can select them in the message list.
 */
function Packets({ state, clock, shownPacket, onPacket }: StageProps) {
  const isGliding = clock !== undefined && !prefersReducedMotion();
  const now = isGliding ? clock.value : state.now;
  const hasArrived = shownPacket !== undefined && !state.packets.includes(shownPacket);
  const packets = [...state.packets, ...(hasArrived ? [shownPacket] : [])].sort((a, b) => a.id - b.id);
  return (
    <g class={clock === undefined ? "pg-packets pg-packets-still" : "pg-packets"} aria-hidden="true">
      {packets.map((packet) => {
        const { id, from, to, sentAt, arrivesAt } = packet;
        const fraction = clock && !isGliding ? 0.4 : Math.min(1, (now - sentAt) / (arrivesAt - sentAt));
        // A delivered message is drawn on the rim of its receiver, so that it does not cover the response.
        const isDelivered = packet === state.lastArrival?.packet && !state.lastArrival.isLost;
        const { x, y } = placeOnLane(from, to, fraction, isDelivered ? TIMER_RADIUS : undefined);
        return (
          <g key={id} style={{ transform: `translate(${x}px, ${y}px)` }} onPointerDown={() => onPacket?.(packet)}>
            <Token message={decodeMessage(packet.bytes)} isShown={packet === shownPacket} />
          </g>
        );
      })}
    </g>
  );
}

/** A request is filled and has a label; its response is an outline of the same colour. */
const TOKENS: Partial<Record<MessageType, { readonly family: string; readonly label?: string }>> = {
  [MessageType.MsgPreVote]: { family: "vote", label: "Pre" },
  [MessageType.MsgPreVoteResp]: { family: "vote" },
  [MessageType.MsgVote]: { family: "vote", label: "Vote" },
  [MessageType.MsgVoteResp]: { family: "vote" },
  [MessageType.MsgApp]: { family: "append", label: "App" },
  [MessageType.MsgAppResp]: { family: "append" },
  [MessageType.MsgSnap]: { family: "data", label: "Snap" },
  [MessageType.MsgProp]: { family: "data", label: "Prop" },
};

function Token({ message, isShown }: { message: Message; isShown: boolean }) {
  const token = TOKENS[message.type];
  const family = message.reject ? "reject" : (token?.family ?? "heartbeat");
  const look = isResponseMessage(message.type) ? "response" : "request";
  return (
    <g class={`pg-token pg-token-${family} pg-token-${look}`}>
      <title>{messageTitle(message)}</title>
      <circle class={isShown ? "pg-token-halo pg-token-shown" : "pg-token-halo"} r={token ? 20 : 13} />
      {token ? (
        <rect x={-17} y={-9} width={34} height={18} rx={9} />
      ) : (
        <rect x={-5} y={-5} width={10} height={10} rx={5} />
      )}
      {token && <text y={4}>{token.label ?? (message.reject ? "no" : "ok")}</text>}
    </g>
  );
}
