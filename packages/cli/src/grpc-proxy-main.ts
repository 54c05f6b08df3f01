/** `quorate grpc-proxy start`: a gRPC proxy in front of a cluster. A separate program, which a member never loads. */

import { nodeTlsHost } from "@quorate/flags";
import { readProxyCommand, runProxy, startProxy } from "@quorate/proxy";
import { tuneMemory } from "@quorate/server";

const words = process.argv.slice(3);
await runProxy(readProxyCommand(words, nodeTlsHost), {
  caller: "server/grpc-proxy-main.ts",
  start(request, logger) {
    tuneMemory();
    return startProxy(request, logger);
  },
  exit: (code) => process.exit(code),
});
