/** `quorate grpc-proxy start`: a gRPC proxy in front of a cluster. A program of its own: no start of a member loads it. */

import { nodeTlsHost } from "@quorate/flags";
import { readProxyCommand, runFront, startProxy } from "@quorate/proxy";

const words = process.argv.slice(3);
await runFront(readProxyCommand(words, nodeTlsHost), {
  caller: "server/grpc-proxy-main.ts",
  start: startProxy,
  exit: (code) => process.exit(code),
});
