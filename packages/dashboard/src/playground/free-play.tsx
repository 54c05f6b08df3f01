/** The free play mode, in which the user controls the modelled cluster and watches its members, logs and messages. */
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { Button } from "../ui/button.tsx";
import { Card, Segmented } from "../ui/layout.tsx";
import { toast } from "../ui/toast.tsx";
import { Logs } from "./board/logs.tsx";
import { MemberPanel } from "./board/member-panel.tsx";
import { Messages, packetToShow } from "./board/messages.tsx";
import { Stage } from "./board/stage.tsx";
import { useFrames, useShortcuts } from "./browser.ts";
import { MEMBER_IDS, type MemberId } from "./model/settings.ts";
import { linkKey, type MemberState, type ModelEvent, type Packet } from "./model/state.ts";
import type { Player } from "./player.ts";
import { explainEvent } from "./text/explain.ts";
import { useText } from "./text/text.ts";

const SPEEDS = [0.25, 1, 4, 16];

export function FreePlay({ player }: { player: Player }) {
  const t = useText();
  const state = player.state.value;
  const isRunning = player.isRunning.value;
  const member = state.members[player.selected.value - 1]!;
  const chosen = useSignal<Packet | undefined>(undefined);
  const shownPacket = isRunning ? undefined : packetToShow(state, chosen.value);
  const choose = (packet: Packet | undefined): void => {
    player.pause();
    chosen.value = packet;
  };
  const drop = (packet: Packet): void => player.act((cluster) => cluster.drop(packet.id));
  useFrames(isRunning, (ms) => player.elapse(ms));
  return (
    <>
      <section class="pg-controls" aria-label={t("controls")}>
        <Controls player={player} onStep={() => choose(undefined)} />
        <MemberControls player={player} member={member} />
      </section>
      <div class="pg-board">
        <Stage
          state={state}
          clock={isRunning ? player.now : undefined}
          selected={member.id}
          shownPacket={shownPacket}
          onMember={(id) => player.select(id)}
          onPacket={choose}
          onLink={(a, b) => player.toggleLink(a, b)}
        />
        <Logs members={state.members} />
        <Messages state={state} shownPacket={shownPacket} onPacket={choose} onDrop={drop} />
        <MemberPanel member={member} />
        <History events={state.events} />
      </div>
      <Ideas />
    </>
  );
}

function Controls({ player, onStep }: { player: Player; onStep: () => void }) {
  const t = useText();
  const isRunning = player.isRunning.value;
  const toggle = (): void => (player.isRunning.value ? player.pause() : player.run());
  const step = (): void => {
    onStep();
    if (!player.step()) toast(t("silent"), "warn");
  };
  useShortcuts({
    r: toggle,
    b: () => player.back(),
    n: step,
    p: () => player.propose(),
    s: () => player.toggleMember(player.selected.value),
    i: () => player.toggleIsolation(player.selected.value),
    ...Object.fromEntries(MEMBER_IDS.map((id) => [id, () => player.select(id)])),
  });
  return (
    <div class="row">
      <Button icon={isRunning ? "pause" : "play"} onClick={toggle}>
        {t(isRunning ? "pause" : "run")}
      </Button>
      <Button icon="history" disabled={player.position.value === 0} onClick={() => player.back()}>
        {t("back")}
      </Button>
      <Button icon="step" onClick={step}>
        {t("step")}
      </Button>
      <Button kind="primary" icon="plus" onClick={() => player.propose()}>
        {t("propose")}
      </Button>
      <Segmented
        label={t("speed")}
        value={player.speed.value}
        options={SPEEDS.map((speed) => ({ value: speed, label: `${speed}\u00d7` }))}
        onChange={(speed) => {
          player.speed.value = speed;
        }}
      />
      <input
        class="pg-rewind"
        type="range"
        aria-label={t("rewind")}
        title={t("rewind")}
        max={player.lastPosition.value}
        value={player.position.value}
        onInput={(event) => player.seek(event.currentTarget.valueAsNumber)}
      />
      <Clock player={player} />
      <Button kind="quiet" icon="refresh" onClick={() => player.startOver()}>
        {t("startOver")}
      </Button>
    </div>
  );
}

/** The clock is a separate component, so that the other controls are not rendered again in every frame. */
function Clock({ player }: { player: Player }) {
  return <span class="pg-clock muted">{`${useText()("clock")} ${Math.floor(player.now.value)} ms`}</span>;
}

function MemberControls({ player, member: { id, role } }: { player: Player; member: MemberState }) {
  const t = useText();
  const isStopped = role === "stopped";
  const button = (label: ComponentChildren, onClick: () => void, disabled = false) => (
    <Button small disabled={disabled} onClick={onClick}>
      {label}
    </Button>
  );
  const link = (peer: MemberId) => {
    const isCut = player.state.value.cutLinks.has(linkKey(id, peer));
    const label = t(isCut ? "restoreLink" : "cutLink", { a: id, b: peer });
    const look = isCut ? "pg-switch pg-switch-cut" : "pg-switch";
    return (
      <button
        key={peer}
        type="button"
        class={look}
        title={label}
        aria-label={label}
        onClick={() => player.toggleLink(id, peer)}
      >
        {peer}
      </button>
    );
  };
  return (
    <div class="row">
      <b class="pg-selected">{t("memberN", { member: id })}</b>
      {button(t(isStopped ? "restart" : "stop"), () => player.toggleMember(id))}
      {button(t("proposeHere"), () => player.act((cluster) => cluster.put(id)), isStopped)}
      {button(t("timeOut"), () => player.act((cluster) => cluster.campaign(id)), isStopped || role === "leader")}
      <span class="muted small">{t("links")}</span>
      {MEMBER_IDS.filter((peer) => peer !== id).map(link)}
      {button(t(player.isIsolated(id) ? "reconnect" : "isolate"), () => player.toggleIsolation(id))}
    </div>
  );
}

function History({ events }: { events: readonly ModelEvent[] }) {
  const t = useText();
  return (
    <Card title={t("history")}>
      {events.length === 0 ? (
        <p class="pg-list muted">{t("history.empty")}</p>
      ) : (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
        <ol class="pg-list pg-history" tabIndex={0} aria-label={t("history")}>
          {events.toReversed().map((event) => (
            <li key={event.id}>
              <span class="muted">{Math.floor(event.at)} ms</span> <span>{explainEvent(t, event)}</span>
            </li>
          ))}
        </ol>
      )}
    </Card>
  );
}

const SHORTCUTS = [
  ["R", "run"],
  ["B", "back"],
  ["N", "step"],
  ["P", "propose"],
  ["1\u20135", "select"],
  ["S", "stop"],
  ["I", "isolate"],
] as const;

function Ideas() {
  const t = useText();
  return (
    <Card title={t("ideas")}>
      <dl class="pg-ideas">
        {(["election", "partition", "quorum", "snapshot"] as const).map((idea) => (
          <div key={idea}>
            <dt>{t(`idea.${idea}.title`)}</dt>
            <dd>{t(`idea.${idea}`)}</dd>
          </div>
        ))}
      </dl>
      <ul class="pg-legend pg-shortcuts" aria-label={t("keys")}>
        {SHORTCUTS.map(([key, action]) => (
          <li key={key}>
            <kbd>{key}</kbd> {t(`key.${action}`)}
          </li>
        ))}
      </ul>
    </Card>
  );
}
