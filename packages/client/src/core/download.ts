/**
 * A call with a stream of responses that cannot be resumed, such as Snapshot. It is retried until the first response.
 */
import { StatusCode } from "@quorate/base";
import type { CallDeps } from "./call.ts";
import { ClientError } from "./errors.ts";
import { classify } from "./failures.ts";
import type { RpcMethod } from "./ports.ts";
import { Retries } from "./retries.ts";
import { StreamSlot } from "./stream.ts";
import { operationOf, perform, type Result, type Task } from "./task.ts";
import type { StreamControl } from "./watch.ts";

export type DownloadListener<Res> = {
  readonly onMessage: (response: Res) => void;
  readonly onEnd: (result: Result<void>) => void;
};

export function download<Req, Res>(
  deps: CallDeps,
  method: RpcMethod<Req, Res>,
  request: Req,
  listener: DownloadListener<Res>,
): StreamControl {
  const slot = new StreamSlot<Req>();
  let hasBegun = false;
  const onMessage = (response: Res): undefined => {
    hasBegun = true;
    listener.onMessage(response);
  };
  function* run(): Task<void> {
    const retries = new Retries(deps, { isLocal: true, isAnonymous: false, timeoutMs: deps.timeoutMs });
    for (;;) {
      const route = yield* retries.route();
      const status = yield* perform(slot.open(route, { method, request, onMessage, isMovable: false }));
      if (status.code === StatusCode.OK) return;
      const failure = classify(method.path, status);
      const error = new ClientError(failure.code, status.message);
      if (!retries.learn(route, failure) || hasBegun) throw error;
      yield* retries.backOff(error);
    }
  }
  return { pause: () => slot.pause(), resume: () => slot.resume(), close: operationOf(run())(listener.onEnd) };
}
