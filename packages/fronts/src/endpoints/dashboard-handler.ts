/**
 * Serves the dashboard's files at /ui/, and redirects browsers there. All URLs are relative, so a reverse proxy can
 * serve the dashboard under any path. The files need no login, because they contain no cluster data. The dashboard
 * fetches the data from the API with the user's credentials.
 */
import { messageOf } from "@quorate/base";
import {
  getOnly,
  type Handler,
  type HandlerRequest,
  type HandlerResponse,
  type Header,
  json,
  NO_SNIFF,
  notFound,
  textLine,
} from "@quorate/http";

export type DashboardDeps = {
  readonly isReadOnly: boolean;
  readonly hasGateway: boolean;
  /** Returns undefined if the member does not know. */
  readonly isAuthEnabled: () => boolean | undefined;
  readonly hasLeader: () => boolean;
  /** Loads the dashboard's files, keyed by name. It is called on each request for a file, so loading can be lazy. */
  readonly files: () => Promise<ReadonlyMap<string, Uint8Array>>;
};

const FOLDER = "/ui/";
const TYPES: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
};
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
];
const SECURITY_HEADERS: readonly Header[] = [
  ["Content-Security-Policy", POLICY.join("; ")],
  ["X-Frame-Options", "DENY"],
  ["Referrer-Policy", "same-origin"],
  NO_SNIFF,
];
const NO_STORE: Header = ["Cache-Control", "no-store"];
/** Scripts and styles have a content hash in their names, so browsers may cache them forever. */
const HASHED = /\.(js|css)$/;
const TO_FOLDER: HandlerResponse = { status: 302, headers: [["Location", "ui/"], NO_STORE], body: "" };

/** Returns the fallback handler of the client port. It serves the dashboard, and responds to other paths with 404. */
export function dashboardHandler(deps: DashboardDeps): Handler {
  const serve = getOnly((request, respond) => {
    const name = request.path.slice(FOLDER.length) || "index.html";
    if (name === "settings.json") return respond(settingsOf(deps));
    deps.files().then(
      (files) => respond(fileResponse(name, files.get(name))),
      (error) => respond(textLine(500, `the dashboard's files cannot be read: ${messageOf(error)}`)),
    );
  });
  return (request, respond) => {
    if (request.path.startsWith(FOLDER)) serve(request, respond);
    else respond(leadsToDashboard(request) ? TO_FOLDER : notFound());
  };
}

/** Returns true if a request should be redirected to /ui/. For the path "/", that applies only to browsers. */
function leadsToDashboard({ method, path, header }: HandlerRequest): boolean {
  if (method !== "GET" && method !== "HEAD") return false;
  return path === "/ui" || (path === "/" && header("accept")?.includes("text/html") === true);
}

/** The settings that the dashboard needs before a login. They are no secret: /health and API errors reveal them too. */
function settingsOf(deps: DashboardDeps): HandlerResponse {
  const settings = {
    isReadOnly: deps.isReadOnly,
    hasGateway: deps.hasGateway,
    isAuthEnabled: deps.isAuthEnabled(),
    hasLeader: deps.hasLeader(),
  };
  return json(200, JSON.stringify(settings), [NO_STORE, NO_SNIFF]);
}

function fileResponse(name: string, body: Uint8Array | undefined): HandlerResponse {
  if (body === undefined) return notFound();
  const headers: Header[] = [
    ["Content-Type", TYPES[name.slice(name.lastIndexOf(".") + 1)] ?? "text/plain; charset=utf-8"],
    ["Cache-Control", HASHED.test(name) ? "max-age=31536000, immutable" : "no-cache"],
    ...SECURITY_HEADERS,
  ];
  return { status: 200, headers, body, isCompressible: true };
}
