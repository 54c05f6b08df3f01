/**
 * The debug endpoints, which flags enable. /debug/pprof/ has CPU and heap profiles at etcd's paths, in Node's formats.
 * /debug/requests and /debug/events show recent activity.
 */

import { redactCommandLine } from "@quorate/flags";
import { encodeUtf8 } from "@quorate/proto";
import { getOnly, type Handler, type HandlerResponse, plainText, textLine } from "./handler.ts";

/** Called once with the profile as JSON, or with undefined if another profile is in progress. */
export type Profiled = (profile: string | undefined) => void;

export type Profiler = {
  /** Profiles the event loop for the next `seconds`. */
  readonly cpu: (seconds: number, done: Profiled) => void;
  /** Profiles the allocations that are still live. */
  readonly heap: (done: Profiled) => void;
};

const PREFIX = "/debug/pprof/";
const DEFAULT_SECONDS = 30;
const MAX_SECONDS = 300;

/** etcd's other profiles, which are specific to the Go runtime. */
const ABSENT = ["allocs", "block", "goroutine", "mutex", "symbol", "threadcreate", "trace"];

const INDEX = `<!DOCTYPE html>
<title>/debug/pprof/</title>
<ul>
<li><a href="profile?seconds=30">profile</a>: where the event loop spends its time, for ?seconds=N
<li><a href="heap">heap</a>: sampled allocations that are still live
<li><a href="cmdline">cmdline</a>: the command line
</ul>
`;

export function profileHandlers(profiler: Profiler, commandLine: readonly string[]): (readonly [string, Handler])[] {
  return [
    [PREFIX, (_request, respond) => respond({ status: 200, headers: [["Content-Type", "text/html"]], body: INDEX })],
    [`${PREFIX}cmdline`, (_request, respond) => respond(plainText(redactCommandLine(commandLine).join("\0")))],
    [`${PREFIX}profile`, cpuHandler(profiler)],
    [`${PREFIX}heap`, (_request, respond) => profiler.heap((profile) => respond(download(profile, "heapprofile")))],
    ...ABSENT.map((name) => [`${PREFIX}${name}`, absent(name)] as const),
  ];
}

function cpuHandler(profiler: Profiler): Handler {
  return ({ query }, respond) => {
    const seconds = Number(query.get("seconds") ?? DEFAULT_SECONDS);
    if (!(seconds > 0 && seconds <= MAX_SECONDS)) {
      return respond(textLine(400, `seconds must be a number up to ${MAX_SECONDS}`));
    }
    profiler.cpu(seconds, (profile) => respond(download(profile, "cpuprofile")));
  };
}

/** Returns a profile as a file download. `type` is the file extension, by which tools recognize the format. */
function download(profile: string | undefined, type: string): HandlerResponse {
  if (profile === undefined) return textLine(500, "Could not enable profiling: a profile is already in progress");
  const headers = [
    ["Content-Type", "application/json"],
    ["Content-Disposition", `attachment; filename="quorate.${type}"`],
  ] as const;
  return { status: 200, headers, body: encodeUtf8(profile), isCompressible: true };
}

function absent(name: string): Handler {
  return (_request, respond) => respond(textLine(404, `${name}: Node has no such profile; see ${PREFIX}`));
}

/** Renders the text of each endpoint. */
export type Traces = { readonly requests: () => string; readonly events: () => string };

/** Serves /debug/requests and /debug/events as plain text, so that browsers render nothing in them as HTML. */
export function traceHandlers({ requests, events }: Traces): (readonly [string, Handler])[] {
  return [
    ["/debug/requests", getOnly((_request, respond) => respond(textLine(200, requests())))],
    ["/debug/events", getOnly((_request, respond) => respond(textLine(200, events())))],
  ];
}
