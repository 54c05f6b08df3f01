/** Lists the messages in flight with their fields, and explains the selected message in a sentence. */
import { decodeMessage, type Message } from "@quorate/proto";
import { IconButton } from "../../ui/button.tsx";
import { Badge, Card } from "../../ui/layout.tsx";
import type { ClusterState, Packet } from "../model/state.ts";
import { explainMessage, messageFields, messageTitle } from "../text/explain.ts";
import { useText } from "../text/text.ts";

type MessagesProps = {
  readonly state: ClusterState;
  readonly shownPacket: Packet | undefined;
  readonly onPacket: (packet: Packet) => void;
  readonly onDrop?: (packet: Packet) => void;
};

/** Returns the packet to explain: `chosen` while it is in flight, or else the packet that has just arrived, if any. */
export function packetToShow({ packets, lastArrival, now }: ClusterState, chosen: Packet | undefined) {
  return packets.find((packet) => packet === chosen) ?? (lastArrival?.at === now ? lastArrival.packet : undefined);
}

export function Messages({ state, shownPacket, onPacket, onDrop }: MessagesProps) {
  const t = useText();
  return (
    <Card title={t("messages")} actions={<Badge>{state.packets.length}</Badge>}>
      <div class="pg-explained" aria-live="polite">
        {shownPacket ? <Explained state={state} packet={shownPacket} /> : <p class="muted">{t("messages.hint")}</p>}
      </div>
      {state.packets.length === 0 && <p class="pg-list muted">{t("messages.none")}</p>}
      {state.packets.length > 0 && (
        <ul class="pg-list pg-messages">
          {state.packets.map((packet) => {
            const message = decodeMessage(packet.bytes);
            const dropLabel = t("drop", { message: messageTitle(message) });
            return (
              <li key={packet.id}>
                <button type="button" aria-pressed={packet === shownPacket} onClick={() => onPacket(packet)}>
                  <b>{messageTitle(message)}</b> <Fields message={message} />
                </button>
                {onDrop && <IconButton icon="trash" label={dropLabel} onClick={() => onDrop(packet)} />}
              </li>
            );
          })}
        </ul>
      )}
    </Card>
  );
}

function Explained({ state, packet }: { state: ClusterState; packet: Packet }) {
  const t = useText();
  const message = decodeMessage(packet.bytes);
  const fate = state.packets.includes(packet) ? "inFlight" : state.lastArrival?.isLost ? "lost" : "delivered";
  return (
    <>
      <div class="spread">
        <b>{messageTitle(message)}</b>
        <Badge tone={({ inFlight: "accent", delivered: "ok", lost: "danger" } as const)[fate]}>{t(fate)}</Badge>
      </div>
      <Fields message={message} />
      <p>{explainMessage(t, message)}</p>
    </>
  );
}

function Fields({ message }: { message: Message }) {
  return (
    <span class="pg-fields">
      {messageFields(message).map((field) => (
        <span key={field}>{`${field} `}</span>
      ))}
    </span>
  );
}
