/**
 * Describes the request at each step of the tour as nested layers. For example, a MsgApp contains an entry, which
 * contains the put's bytes. The values of the fields come from the recorded run.
 */
import { fail } from "@quorate/base";
import { decodeMessage, type Message } from "@quorate/proto";
import { writeText } from "../text/explain.ts";
import { type Frame, LEADER } from "./recording.ts";
import { type Form, hasReached } from "./steps.ts";

export type Layer = { readonly form: Form; readonly fields: string };

/** Returns how the request is wrapped at this step, outermost first: for example MsgApp, entry and bytes. */
export function layersOf(frame: Frame, frames: readonly Frame[]): Layer[] {
  const { step, state, value } = frame;
  const queued = frames.find((each) => each.step.point === "raft.send")?.state.members[LEADER - 1];
  const [append, write] = [queued?.outbox[0], queued?.waitingRequests[0]];
  if (!append || !write) return fail("the leader has queued its messages");
  const { term, index } = append.entries[0]!;
  const { committed } = state.members[LEADER - 1]!;
  const isCommitted = committed >= index;
  const bytes: Layer = { form: "bytes", fields: writeText(write) };
  const entry: Layer = { form: "entry", fields: `term=${term} index=${index}${isCommitted ? " committed" : ""}` };
  // The MsgApp has no sender and no term until `raft.send` queues it, in step 15 of the tour.
  const address = hasReached(step, "leader.msgs") ? `${addressOf(append)} term=${append.term}` : `to=${append.to}`;
  const message: Layer = { form: "MsgApp", fields: `${address} ${previousOf(append)}` };
  const { form } = step;
  switch (form) {
    case "PUT":
      return [{ form, fields: `/${write.key} ${write.value}` }];
    case "bytes":
      return [bytes];
    case "MsgProp": {
      const fields = hasReached(step, "leader.raft") ? `from=${LEADER}` : "";
      return [{ form, fields }, { form: "entry", fields: "term=? index=?" }, bytes];
    }
    case "entry":
      return [entry, bytes];
    case "MsgApp":
      return [message, entry, bytes];
    case "Ready":
      return [{ form, fields: "" }, { form: "MsgApp", fields: `\u00d7${queued?.outbox.length}` }, entry, bytes];
    case "frame":
      return [{ form, fields: "" }, message, entry, bytes];
    case "MsgAppResp":
    case "MsgReadIndex":
    case "MsgHeartbeat":
    case "MsgReadIndexResp": {
      const sent = messageOf(frame, frames);
      return [{ form, fields: sent.index === 0 ? addressOf(sent) : `${addressOf(sent)} index=${sent.index}` }];
    }
    case "204":
      return [{ form, fields: "No Content" }];
    case "404":
    case "200": {
      const query = frame.step.id === "R1" ? "?consistent=serializable" : "";
      return [{ form, fields: `GET /${write.key}${query}: ${value ?? "Not Found"}` }];
    }
  }
}

/** Returns the message that the step has received or queued. */
function messageOf({ step, state, member }: Frame, frames: readonly Frame[]): Message {
  if (step.id === 13) return decodeMessage(state.lastArrival!.packet.bytes);
  // Step 21 delivers the acknowledgement that the leader has queued for itself in step 12.
  const queuedIn = step.id === 21 ? frames.find((frame) => frame.step.id === 12)!.state : state;
  const { outbox, afterSync } = queuedIn.members[member - 1]!;
  return outbox[0] ?? afterSync[0] ?? fail("the step has queued a message");
}

function addressOf({ from, to }: Message): string {
  return `${from}\u2192${to}`;
}

/** Formats the fields of a MsgApp. `index` and `logTerm` identify the entry that precedes the new entries. */
function previousOf({ index, logTerm, commit }: Message): string {
  return `index=${index} logTerm=${logTerm} commit=${commit}`;
}
