/**
 * The dashboard's client. The size of a response is unknown in advance, so on a slow link no fixed deadline suits a
 * call that transfers keys. For those calls, this client's timeout limits silence instead of the whole call.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import { Client } from "./client.ts";
import type { Dial, RpcMethod, UnaryEnd, UnaryOptions } from "./core/ports.ts";
import { FetchChannel, type FetchChannelOptions } from "./transport/fetch-channel.ts";
import { StatusError } from "./transport/gateway.ts";
import { realHost } from "./transport/host.ts";
import { type ClientOptions, coreOptionsOf } from "./transport/options.ts";

type Fetch = FetchChannelOptions["fetch"];

/** Matches the calls that can be large, by the end of either their method's path or their URL. */
const TRANSFERS = /(\/range|\/txn|leases|timetolive)$/i;
/** `fetch` does not report how much of a request it has sent. So the time for an upload at 128 kbit/s is added. */
const UPLOAD_BYTES_PER_MS = 16;

/** Creates a client without waiting for a connection. In a web page, the endpoints must have the page's origin. */
export function createPatientClient(options: ClientOptions, fetch: Fetch): Client {
  const core = coreOptionsOf(options, false);
  const pageOrigin = (globalThis as { readonly location?: { readonly origin: string } }).location?.origin;
  const patient: Fetch = (url, init) =>
    TRANSFERS.test(url) ? limitSilence(fetch, url, init, core.timeoutMs) : fetch(url, init);
  const dial: Dial = (url, onClosed) => new PatientChannel({ url, fetch: patient, pageOrigin, onClosed });
  return new Client({ core, dial, namespace: undefined });
}

/** Removes the deadline of the calls that `limitSilence` ends. */
class PatientChannel extends FetchChannel {
  override unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    options: UnaryOptions,
    done: (end: UnaryEnd<Res>) => void,
  ): Cancel {
    const timeoutMs = TRANSFERS.test(method.path) ? Number.POSITIVE_INFINITY : options.timeoutMs;
    return super.unary(method, request, { ...options, timeoutMs }, done);
  }
}

/** Sends a request, and fails if its response does not start in time, or if it stops arriving for `silenceMs`. */
async function limitSilence(fetch: Fetch, url: string, init: RequestInit, silenceMs: number): Promise<Response> {
  const uploadMs = (init.body as Uint8Array).length / UPLOAD_BYTES_PER_MS;
  const response = await within(silenceMs + uploadMs, fetch(url, init));
  const reader = response.body?.getReader();
  if (reader === undefined) return response;
  const body = new ReadableStream({
    async pull(controller) {
      const { value } = await within(silenceMs, reader.read());
      if (value === undefined) controller.close();
      else controller.enqueue(value);
    },
  });
  return new Response(body, response);
}

function within<T>(ms: number, pending: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = realHost.after(ms, () => reject(new StatusError(StatusCode.DeadlineExceeded, "no response")));
    pending.finally(cancel).then(resolve, reject);
  });
}
