/** The HTTP endpoints of `quorate ui`: /ui/ and /v3/, behind the checks of `guard.ts`. WebSockets are not served. */
import { dashboardHandler, JsonGateway } from "@quorate/fronts";
import {
  getOnly,
  type Handler,
  type HandlerResponse,
  type Header,
  json,
  NO_SNIFF,
  nodeTimers,
  type RequestHead,
  respondNow,
  type StreamedPaths,
  textLine,
} from "@quorate/http";
import { CODE_HEADER, refusalOf } from "./guard.ts";
import { type RelayDeps, relayedMethods, statusOf } from "./relay.ts";

export type UiDeps = RelayDeps & {
  readonly isCode: (given: string) => boolean;
  readonly files: () => Promise<ReadonlyMap<string, Uint8Array>>;
};

/** This is far above a member's default request limit, so that the member's own limit is the effective one. */
const MAX_REQUEST_BYTES = 64 * 1024 * 1024;
const MAX_CALLS = 256;
const NO_CODE = textLine(401, "the request lacks the access code that quorate ui has printed");
/** This header denies other web pages access to the dashboard's window, even if they opened it. */
const ISOLATION: Header = ["Cross-Origin-Opener-Policy", "same-origin"];
const PRIVATE: readonly Header[] = [["Cache-Control", "no-store"], NO_SNIFF];

export function uiEndpoints(deps: UiDeps): { readonly handler: Handler; readonly streams: StreamedPaths } {
  const hasCode = ({ header }: RequestHead): boolean => deps.isCode(header(CODE_HEADER) ?? "");
  // These values are placeholders, because /ui/settings.json is served by our own handler below.
  const unused = { isReadOnly: true, hasGateway: true, isAuthEnabled: () => false, hasLeader: () => true };
  const files = dashboardHandler({ ...unused, files: deps.files });
  const settings = getOnly((request, respond) => void settingsOf(deps, hasCode(request)).then(respond));
  const gateway = new JsonGateway({
    methods: relayedMethods(deps),
    maxRequestBytes: MAX_REQUEST_BYTES,
    maxCalls: MAX_CALLS,
    timers: nodeTimers,
  });
  return {
    handler: (request, respond) => {
      const refusal = refusalOf(request);
      if (refusal !== undefined) return respond(refusal);
      const serve = request.path === "/ui/settings.json" ? settings : files;
      serve(request, (response) => respond({ ...response, headers: [...response.headers, ISOLATION] }));
    },
    streams: {
      owns: (path) => gateway.owns(path),
      serve: (request, stream) => {
        const refusal = refusalOf(request) ?? (hasCode(request) ? undefined : NO_CODE);
        return refusal === undefined ? gateway.serve(request, stream) : respondNow(stream, refusal);
      },
      mayUpgrade: () => false,
    },
  };
}

/** Builds /ui/settings.json. Without the access code, the response reveals nothing about the cluster. */
async function settingsOf({ upstream, isReadOnly }: UiDeps, hasCode: boolean): Promise<HandlerResponse> {
  if (!hasCode) return json(200, JSON.stringify({ needsCode: true }), PRIVATE);
  try {
    const { hasLeader, ...relay } = await upstream.facts();
    const settings = { isReadOnly, hasGateway: true, isAuthEnabled: relay.user !== undefined, hasLeader, relay };
    return json(200, JSON.stringify(settings), PRIVATE);
  } catch (error) {
    return json(503, JSON.stringify(statusOf(error)), PRIVATE);
  }
}
