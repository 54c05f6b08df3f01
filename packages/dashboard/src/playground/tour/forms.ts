/** The forms of the request, each wrapped around the one before. Their values are those of the recording. */
import { fail } from "@quorate/base";
import type { Message } from "@quorate/proto";
import { writeText } from "../text/explain.ts";
import { type Frame, LEADER } from "./recording.ts";
import type { Form } from "./steps.ts";

export type Layer = { readonly form: Form; readonly fields: string };

/** The request at this frame, from the outside in. */
export function layersOf({ step, state }: Frame, frames: readonly Frame[]): Layer[] {
  const queued = frames.find((frame) => frame.step.point === "raft.send")?.state.members[LEADER - 1];
  const [append, write] = [queued?.outbox[0], queued?.waitingRequests[0]];
  if (!append || !write) return fail("the leader has queued its messages");
  const { term, index } = append.entries[0]!;
  const { committed, progress } = state.members[LEADER - 1]!;
  const isCommitted = committed >= index;
  const acknowledged = progress.filter(({ match }) => match >= index).map(({ id }) => id);
  const bytes: Layer = { form: "bytes", fields: writeText(write) };
  const entry: Layer = { form: "entry", fields: `term=${term} index=${index}${isCommitted ? " committed" : ""}` };
  const message: Layer = { form: "MsgApp", fields: `${addressOf(append)} ${previousOf(append)}` };
  const layers: Record<Form, Layer[]> = {
    PUT: [{ form: "PUT", fields: `/${write.key} ${write.value}` }],
    bytes: [bytes],
    MsgProp: [
      { form: "MsgProp", fields: step.number < 7 ? "" : `from=${LEADER}` },
      { form: "entry", fields: "term=? index=?" },
      bytes,
    ],
    entry: [entry, bytes],
    MsgApp: [message, entry, bytes],
    Ready: [{ form: "Ready", fields: "" }, { form: "MsgApp", fields: `\u00d7${queued?.outbox.length}` }, entry, bytes],
    frame: [{ form: "frame", fields: "" }, message, entry, bytes],
    MsgAppResp: [{ form: "MsgAppResp", fields: `from=${acknowledged} index=${index}` }],
    204: [{ form: "204", fields: "No Content" }],
  };
  return layers[step.form];
}

function addressOf({ from, to }: Message): string {
  return `${from}\u2192${to}`;
}

/** A MsgApp names the entry before its own. */
function previousOf({ index, logTerm, commit }: Message): string {
  return `index=${index} logTerm=${logTerm} commit=${commit}`;
}
