/** `quorate grpc-proxy start`: a gRPC proxy in front of a cluster. A separate program, which a member never loads. */

import { nodeTlsHost } from "@quorate/flags";
import { readProxyCommand, runProxy, startProxy } from "@quorate/proxy";

const words = process.argv.slice(3);
await runProxy(readProxyCommand(words, nodeTlsHost), {
  caller: "server/grpc-proxy-main.ts",
  start: startProxy,
  exit: (code) => process.exit(code),
});
