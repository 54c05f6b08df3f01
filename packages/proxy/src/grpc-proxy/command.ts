/** The command line of `quorate grpc-proxy`, with etcd's flags and defaults. */

import { type Command, type Flag, flag, type ProxyTlsHost, refuse } from "@quorate/flags";
import { DISCOVERY_FLAGS, readStart, type StartCommand } from "../start-command.ts";
import { type ProxyRequest, readRequest } from "./request.ts";

const MEMBER_FLAGS: readonly Flag[] = [
  flag("list", "endpoints", "127.0.0.1:2379", "comma-separated members to forward calls to"),
  flag("duration", "endpoints-auto-sync-interval", "0s", "how often to update them from the member list; 0: never"),
  ...DISCOVERY_FLAGS,
  flag("string", "cacert", "", "trusted CA for members' certificates"),
  flag("string", "cert", "", "client certificate for members; its common name must be empty"),
  flag("string", "key", "", "key of --cert"),
  flag("bool", "insecure-skip-tls-verify", "false", "do not verify members' certificates; for tests only"),
  flag("duration", "dial-keepalive-time", "0s", "ping a member after this much idle time; 0: never"),
  flag("duration", "dial-keepalive-timeout", "20s", "how long to wait for a member's ping response"),
  flag("bool", "permit-without-stream", "false", "ping members even if no call is open"),
  flag("int", "max-send-bytes", "1572864", "maximum size of a message to a member"),
  flag("int", "max-recv-bytes", "2147483647", "maximum size of a message from a member"),
];

const CLIENT_FLAGS: readonly Flag[] = [
  flag("string", "listen-addr", "127.0.0.1:23790", "address to listen on for clients"),
  flag("string", "cert-file", "", "server certificate for client connections"),
  flag("string", "key-file", "", "key of --cert-file"),
  flag("string", "trusted-ca-file", "", "require client certificates signed by this CA"),
  flag("string", "client-crl-file", "", "revocation list for client certificates; needs --trusted-ca-file"),
  flag("bool", "auto-tls", "false", "serve TLS with a self-signed certificate"),
  flag("uint", "self-signed-cert-validity", "1", "validity of the self-signed certificate in years"),
  flag("string", "data-dir", "default.proxy", "directory for the self-signed certificate"),
  flag("list", "listen-cipher-suites", "", "TLS 1.2 cipher suites for clients, by Go's names"),
  flag("string", "tls-min-version", "TLS1.2", "minimum TLS version for clients: TLS1.2 or TLS1.3"),
  flag("string", "tls-max-version", "", "maximum TLS version for clients"),
  flag("duration", "grpc-keepalive-min-time", "5s", "disconnect a client that pings more often than this"),
  flag("duration", "grpc-keepalive-interval", "2h0m0s", "ping a client after this much idle time; 0: never"),
  flag("duration", "grpc-keepalive-timeout", "20s", "how long to wait for a client's ping response"),
  flag("uint", "max-concurrent-streams", "4294967295", "maximum concurrent streams per connection"),
];

/** Flags for features that only etcd's proxy has. They are refused, because ignoring them would weaken guarantees. */
const UNSUPPORTED: readonly Flag[] = [
  flag("string", "experimental-leasing-prefix", "", "not supported"),
  flag("bool", "experimental-serializable-ordering", "false", "not supported"),
];

const PROXY_FLAGS: readonly Flag[] = [
  flag("string", "namespace", "", "prefix added to all keys, invisibly to clients"),
  flag("string", "advertise-client-url", "127.0.0.1:23790", "address of the proxy in the member list that clients get"),
  flag("string", "resolver-prefix", "", "key prefix under which this and other proxies register"),
  flag("int", "resolver-ttl", "0", "seconds after which the registration of a dead proxy expires"),
  flag("int", "memory-limit-bytes", "0", "memory that the proxy may use; 0: detect the limit; negative: no limit"),
  flag("string", "metrics-addr", "", "additional URL for metrics and health"),
  flag("bool", "enable-pprof", "false", "serve profiles under /debug/pprof/"),
  flag("bool", "debug", "false", "enable debug logging"),
  ...UNSUPPORTED,
  flag("bool", "experimental-enable-grpc-logging", "false", "accepted for compatibility with etcd; has no effect"),
];

const PROXY: Command = {
  name: "quorate grpc-proxy",
  about: ["Forwards gRPC calls to the members of a cluster."],
  usage: [["quorate grpc-proxy start [flags]", 'See "quorate grpc-proxy start --help".']],
};

export const START: Command = {
  name: "quorate grpc-proxy start",
  about: ["Forwards each gRPC call to the next reachable member of a cluster."],
  usage: [["quorate grpc-proxy start [flags]"]],
  sections: [["Flags", [...MEMBER_FLAGS, ...CLIENT_FLAGS, ...PROXY_FLAGS]]],
};

/** Reads the arguments after `grpc-proxy`. */
export function readProxyCommand(argv: readonly string[], host: ProxyTlsHost): StartCommand<ProxyRequest> {
  const line = readStart(PROXY, START, argv);
  if (line.kind !== "flags") return line;
  const flags = line.values;
  const unsupported = UNSUPPORTED.find(({ name }) => !flags.isDefault(name));
  if (unsupported !== undefined) return refuse(`--${unsupported.name} is not supported: start without it`);
  const request = readRequest(flags, host);
  if ("problem" in request) return refuse(request.problem);
  return { kind: "start", request: request.value, logLevel: flags.isOn("debug") ? "debug" : "info" };
}
