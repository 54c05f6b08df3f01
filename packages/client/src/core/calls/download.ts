/**
 * Runs a streaming call that cannot be resumed, such as Snapshot. A failed call is retried only if no response has
 * arrived yet.
 */
import { StatusCode } from "@quorate/base";
import { ClientError } from "../errors.ts";
import type { RpcMethod } from "../ports.ts";
import { operationOf, perform, type Result, race, type Task } from "../task.ts";
import { StreamSilence } from "../watch/stream-silence.ts";
import type { StreamControl } from "../watch/watch.ts";
import type { CallDeps } from "./call.ts";
import { classify } from "./failures.ts";
import { Retries } from "./retries.ts";
import { StreamSlot } from "./stream.ts";

export type DownloadListener<Res> = {
  readonly onMessage: (response: Res) => void;
  readonly onEnd: (result: Result<void>) => void;
};

/** Once a snapshot has begun, the member is expected to send data at least this often. */
const PART_MS = 10_000;

export function download<Req, Res>(
  deps: CallDeps,
  method: RpcMethod<Req, Res>,
  request: Req,
  listener: DownloadListener<Res>,
): StreamControl {
  const slot = new StreamSlot<Req>();
  const silence = new StreamSilence(deps.host);
  let hasBegun = false;
  const onMessage = (response: Res): undefined => {
    // With `fetch`, the endpoint's health probes use other sockets, and cannot detect that this stream's socket has
    // died. So a snapshot gets a timeout for silence. Other streams get none, because they may be idle indefinitely.
    if (!hasBegun && slot.progress !== undefined && method.path.endsWith("/Snapshot")) silence.expect(slot, PART_MS);
    hasBegun = true;
    listener.onMessage(response);
  };
  function* run(): Task<void> {
    const retries = new Retries(deps, { isLocal: true, isAnonymous: false, timeoutMs: deps.timeoutMs });
    for (;;) {
      const route = yield* retries.route();
      const stream = slot.open(route, { method, request, onMessage });
      const status = yield* perform(race(silence.exceeded, stream));
      if (status.code === StatusCode.OK) return;
      const failure = classify(method.path, status);
      const message = route.connection.isSilent ? `${route.endpoint.url} has stopped responding` : status.message;
      const error = new ClientError(failure.code, message);
      if (!retries.learn(route, failure) || hasBegun) throw error;
      yield* retries.backOff(error);
    }
  }
  return { pause: () => slot.pause(), resume: () => slot.resume(), close: operationOf(run())(listener.onEnd) };
}
