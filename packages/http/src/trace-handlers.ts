/** /debug/requests and /debug/events: what went on lately. In plain text, so that nothing in it can be taken for a page. */
import { getOnly, type Handler, textLine } from "./handler.ts";

/** What makes the text of each page. */
export type Traces = { readonly requests: () => string; readonly events: () => string };

export function traceHandlers({ requests, events }: Traces): (readonly [string, Handler])[] {
  return [
    ["/debug/requests", getOnly((_request, respond) => respond(textLine(200, requests())))],
    ["/debug/events", getOnly((_request, respond) => respond(textLine(200, events())))],
  ];
}
