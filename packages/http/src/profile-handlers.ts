/** /debug/pprof/: what the process spends its time and its memory on, at the paths of etcd and in the formats of Node. Off unless a flag asks for it. */

import { redactCommandLine } from "@quorate/flags";
import { encodeUtf8 } from "@quorate/proto";
import { type Handler, type HandlerResponse, plainText, textLine } from "./handler.ts";

/** Called once, with the profile as JSON; undefined where another one is being made. */
export type Profiled = (profile: string | undefined) => void;

export type Profiler = {
  /** What runs on the event loop from now on for so long. */
  readonly cpu: (seconds: number, done: Profiled) => void;
  /** Who allocated what is in memory now. */
  readonly heap: (done: Profiled) => void;
};

const PREFIX = "/debug/pprof/";
const DEFAULT_SECONDS = 30;
const MAX_SECONDS = 300;

/** What etcd has besides, all of it about the runtime of Go. */
const ABSENT = ["allocs", "block", "goroutine", "mutex", "symbol", "threadcreate", "trace"];

const INDEX = `<!DOCTYPE html>
<title>/debug/pprof/</title>
<ul>
<li><a href="profile?seconds=30">profile</a>: where the event loop spends its time, for ?seconds=N
<li><a href="heap">heap</a>: who allocated what is in memory, by samples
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

/** @param type also the ending by which tools know the format. */
function download(profile: string | undefined, type: string): HandlerResponse {
  if (profile === undefined) return textLine(500, "Could not enable profiling: a profile is being made already");
  const headers = [
    ["Content-Type", "application/json"],
    ["Content-Disposition", `attachment; filename="quorate.${type}"`],
  ] as const;
  return { status: 200, headers, body: encodeUtf8(profile), isCompressible: true };
}

function absent(name: string): Handler {
  return (_request, respond) => respond(textLine(404, `${name}: Node has no such profile; see ${PREFIX}`));
}
