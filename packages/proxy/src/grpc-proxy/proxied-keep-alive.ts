/**
 * Serves a client's LeaseKeepAlive stream. Each renewal is forwarded as a separate call with failover, so the stream
 * survives the loss of a member. Responses are sent in the order of the requests.
 */
import type { Cancel } from "@quorate/base";
import { type Caller, ignore, operationOf, perform, type Result, type Task } from "@quorate/client";
import type { ServerCall } from "@quorate/grpc";
import { type LeaseKeepAliveRequest, type LeaseKeepAliveResponse, LeaseService } from "@quorate/proto";
import { statusOf } from "./caller.ts";
import type { NamespaceGuard } from "./namespace-guard.ts";

type Renewal = { result: Result<LeaseKeepAliveResponse> | undefined; cancel: Cancel };

/** The proxy stops reading a stream's requests while this many of its renewals are pending. */
const MAX_PENDING = 128;
const OPTIONS = { attemptMs: 1_000 };

export function proxyKeepAlive(
  call: ServerCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>,
  caller: Caller,
  namespace: NamespaceGuard | undefined,
): void {
  const pending: Renewal[] = [];
  let hasEnded = false;
  const cancelAll = (): void => {
    for (const { cancel } of pending.splice(0)) cancel();
  };
  const flush = (): void => {
    for (let result = pending[0]?.result; result !== undefined; result = pending[0]?.result) {
      pending.shift();
      if (result.error !== undefined) {
        const { code, message } = statusOf(result.error);
        cancelAll();
        return call.fail(code, message);
      }
      // No backpressure is needed here: `ServerCall` stops reading requests if the client does not read its responses.
      call.write(result.value);
    }
    if (hasEnded && pending.length === 0) call.end();
    else if (pending.length < MAX_PENDING) call.resume();
  };
  call.onCancel = cancelAll;
  call.onEnd = () => {
    hasEnded = true;
    flush();
  };
  call.onMessage = (request) => {
    const renewal: Renewal = { result: undefined, cancel: ignore };
    if (pending.push(renewal) >= MAX_PENDING) call.pause();
    renewal.cancel = operationOf(renew(request, caller, namespace))((result) => {
      renewal.result = result;
      flush();
    });
  };
}

function* renew(
  request: LeaseKeepAliveRequest,
  caller: Caller,
  namespace: NamespaceGuard | undefined,
): Task<LeaseKeepAliveResponse> {
  const method = LeaseService.leaseKeepAlive;
  if (namespace !== undefined) yield* perform(namespace.admit(method.path, method.encodeRequest(request), caller));
  return yield* perform(caller.call(method, request, OPTIONS));
}
