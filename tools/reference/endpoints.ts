/** The HTTP endpoints that no .proto file describes, as OpenAPI. A test compares them with a member. */

type Operation = { readonly responses: Readonly<Record<string, object>> } & Record<string, unknown>;
export type PathItem = Partial<Record<"get" | "head" | "put" | "delete" | "post", Operation>>;

export const ref = (name: string): object => ({ $ref: `#/components/schemas/${name}` });
export const json = (schema: object): object => ({ "application/json": { schema } });

const [STRING, BOOLEAN, COUNT] = [{ type: "string" }, { type: "boolean" }, { type: "integer", minimum: 1 }];
const TEXT = { "text/plain": { schema: STRING } };
const BYTES = { "application/octet-stream": {} };

const object = (properties: Record<string, object>): object => ({ type: "object", properties });
const strings = (...names: string[]): Record<string, object> => Object.fromEntries(names.map((name) => [name, STRING]));
const query = (name: string, schema: object, description: string): object => ({
  name,
  in: "query",
  description,
  schema,
});
const header = (name: string, description: string): object => ({ name, in: "header", description, schema: STRING });
const headers = (all: Record<string, string>): object =>
  Object.fromEntries(Object.entries(all).map(([name, description]) => [name, { description, schema: STRING }]));

export const FAILURE: object = { description: "A failure.", content: json(ref("Error")) };
export const SCHEMAS: Readonly<Record<string, object>> = {
  Error: {
    description:
      "`code` is gRPC's. A member that reports version 3.5 repeats the message in `error` under `/v3/`, and ends a " +
      "stream with `grpc_code`, `http_code` and `http_status` instead of `code`.",
    ...object({ code: { type: "integer" }, ...strings("message", "error") }),
  },
  KeyList: {
    description:
      "A key or value that is not UTF-8 is in `key_base64` or `value_base64`. Empty and zero fields are left out.",
    ...object({
      header: ref("ResponseHeader"),
      kvs: {
        type: "array",
        items: object(
          strings("key", "key_base64", "value", "value_base64", "create_revision", "mod_revision", "version", "lease"),
        ),
      },
      more: BOOLEAN,
      count: STRING,
    }),
  },
};

const REVISIONS = { ETag: "The key's modification revision, in quotes.", "Kv-Revision": "The store's revision." };
const NO_KEY = { ...FAILURE, description: "There is no such key, whatever the request's conditions." };
const UNMET = { ...FAILURE, description: "A condition does not hold. `ETag` has the current one." };
const PREFIX = query("prefix", BOOLEAN, "All keys that start with `key`.");
const YES = query(
  "yes",
  BOOLEAN,
  "With `prefix`, allows an empty `key`, which deletes all keys. Without it that fails with 400, because an unset " +
    "variable in a script looks the same.",
);
const KEY_RULES =
  "Values are read and written whole: `Range` is ignored, a write with `Content-Range` fails with 400, and a PUT " +
  "with `Content-Encoding` fails with 415. Keys have no dates, so `If-Modified-Since` and `If-Unmodified-Since` are " +
  "ignored.";
const WATCH =
  "Streams every change as server-sent events: `put`, `delete`, `compacted`, `quorum-lost` and `quorum-restored`. " +
  "Each new connection receives `quorum-lost` while that lasts. A browser never reconnects after an error status, so " +
  "a request with `Accept: text/event-stream` gets an empty stream instead of 429, 503 or 504.";
const INITIAL =
  "With `watch`, first sends `reset`, the current values as `put`, and `synced` with their revision. A browser that " +
  "reconnects before `synced` starts again. Not with `rev`.";
const TTL =
  "The key expires after this many seconds, through a new lease that `/v3/lease/keepalive` can renew. The cluster " +
  "raises a TTL that is too short to outlast an election. If the put is refused, the lease is revoked. After a 503 " +
  "or 504 the put may have been applied, so the lease is left to expire.";

function onKey(
  operationId: string,
  summary: string,
  parameters: object[],
  responses: Operation["responses"],
): Operation {
  return {
    operationId,
    tags: ["Keys"],
    summary,
    description: KEY_RULES,
    security: [{}, { token: [] }, { password: [] }],
    parameters: [
      {
        name: "key",
        in: "path",
        required: true,
        description: "The key, byte for byte. It may have slashes. For `.` and `..`, use `curl --path-as-is`.",
        schema: STRING,
      },
      ...parameters,
      header("If-Match", "An ETag that the key must have, or `*`: it must exist."),
      header("If-None-Match", "ETags that the key must not have, or `*`: it must not exist."),
    ],
    responses: { ...responses, 412: UNMET, default: FAILURE },
  };
}

const READ = [
  PREFIX,
  query("rev", COUNT, "Reads at this revision, or watches from it."),
  query("serializable", BOOLEAN, "Reads this member's local state. Not with `watch`."),
  query("keys", BOOLEAN, "Lists no values."),
  query("limit", COUNT, "Lists at most this many keys."),
  query("after", STRING, "Lists the keys after this one. Give all pages the same `rev`."),
  query("watch", BOOLEAN, WATCH),
  query("initial", BOOLEAN, INITIAL),
  header("Last-Event-ID", "A watch resumes after this revision."),
];
const FOUND = {
  200: {
    description: "The value; with `prefix` the list; with `watch` the events.",
    headers: headers({
      ...REVISIONS,
      "Kv-Create-Revision": "The revision that created the key.",
      "Kv-Mod-Revision": "The revision of its last change.",
      "Kv-Version": "The number of puts since it was created.",
      "Kv-Lease": "Its lease, if it has one.",
    }),
    content: { ...BYTES, ...json(ref("KeyList")), "text/event-stream": { schema: STRING } },
  },
  304: { description: "`If-None-Match` has the key's ETag." },
  404: NO_KEY,
};
const EXPIRY = [
  query("ttl", COUNT, TTL),
  query("lease", STRING, "An existing lease: decimal, or hexadecimal with `0x`. Not with `ttl`."),
];
const STORED = headers({ ...REVISIONS, "Kv-Lease": "With `ttl`, the new lease.", "Kv-Ttl": "With `ttl`, its TTL." });

const KEYS: PathItem = {
  put: {
    ...onKey("putKey", "Stores the body", EXPIRY, { 204: { description: "Stored.", headers: STORED } }),
    requestBody: { content: BYTES },
  },
  get: onKey("getKey", "Reads, lists or watches keys", READ, FOUND),
  head: onKey("headKey", "The headers of GET", READ, FOUND),
  delete: onKey("deleteKey", "Deletes a key, or all with a prefix", [PREFIX, YES], {
    200: { description: "With `prefix`, the number of deleted keys.", content: json(ref("DeleteRangeResponse")) },
    204: { description: "Deleted." },
    404: NO_KEY,
  }),
};

/**
 * An endpoint that needs no login.
 * @param more parameters, and the descriptions of further statuses.
 */
function open(
  tag: string,
  summary: string,
  content: object,
  more: { parameters?: object[]; 400?: string; 503?: string } = {},
): PathItem {
  const { parameters, ...failures } = more;
  const others = Object.entries(failures).map(([status, description]) => [status, { description, content: TEXT }]);
  const responses = { 200: { description: "Success.", content }, ...Object.fromEntries(others) };
  return { get: { tags: [tag], summary, security: [], parameters, responses } };
}

const exclude = (what: string): object => query("exclude", { type: "array", items: STRING }, `${what} to ignore.`);
const probe = (summary: string): PathItem =>
  open("Monitoring", summary, TEXT, {
    parameters: [query("verbose", BOOLEAN, "Lists the checks also if all pass."), exclude("Checks")],
    503: "A check has failed; the body lists all.",
  });
const pprof = (summary: string, content: object, more = {}): PathItem =>
  open("Debugging", `${summary}; needs --enable-pprof or --log-level debug`, content, more);

export const ENDPOINTS: Readonly<Record<string, PathItem>> = {
  "/kv/{key}": KEYS,
  "/health": open("Monitoring", 'No alarm, a leader, and a read succeeds: {"health":"true","reason":""}', TEXT, {
    parameters: [query("serializable", BOOLEAN, "`true`: reads locally, without a leader."), exclude("Alarms")],
    503: "Unhealthy; `reason` says why.",
  }),
  "/livez": probe("Liveness: all checks under /livez/"),
  "/livez/serializable_read": probe("A local read succeeds"),
  "/readyz": probe("Readiness: all checks under /readyz/, and audit_log with --audit-strict"),
  "/readyz/data_corruption": probe("There is no CORRUPT alarm"),
  "/readyz/serializable_read": probe("A local read succeeds"),
  "/readyz/linearizable_read": probe("A linearizable read succeeds"),
  "/readyz/non_learner": probe("The member is a voter"),
  "/metrics": open("Monitoring", "The metrics, in the text format of Prometheus", TEXT),
  "/version": open(
    "Monitoring",
    "The etcd versions; `disk` only while space is low",
    json(object(strings("etcdserver", "etcdcluster", "storage", "disk"))),
  ),
  "/ui/": open("Dashboard", "The dashboard, unless --dashboard is off", { "text/html": {} }),
  "/quorate/state": open("Debugging", "The short report that `quorate status` reads; its format is internal", {
    "application/protobuf": {},
  }),
  "/debug/vars": open("Debugging", "The command line and the status of raft", json({ type: "object" })),
  "/debug/requests": open("Debugging", "Recent, slow and failed calls; needs --log-level debug", TEXT),
  "/debug/events": open("Debugging", "The last lines of the log; needs --log-level debug", TEXT),
  "/debug/pprof/": pprof("The list of profiles", { "text/html": {} }),
  "/debug/pprof/cmdline": pprof("The command line, separated by NUL", TEXT),
  "/debug/pprof/heap": pprof("A sample of live allocations, as a .heapprofile", json({ type: "object" })),
  "/debug/pprof/profile": pprof("A profile of the event loop, as a .cpuprofile", json({ type: "object" }), {
    parameters: [query("seconds", { type: "number", exclusiveMinimum: 0, maximum: 300, default: 30 }, "Its duration.")],
    400: "`seconds` is out of range.",
  }),
};
