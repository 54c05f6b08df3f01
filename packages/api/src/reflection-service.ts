/** gRPC reflection, with which tools such as grpcurl list, describe and call methods without the .proto files. */
import { REFLECTION_METHODS, reflect } from "@quorate/proto";
import type { MethodRegistry } from "./gates/method-registry.ts";
import { METHODS } from "./methods.ts";

export function registerReflection(registry: MethodRegistry): void {
  for (const method of REFLECTION_METHODS) {
    registry.stream(method, METHODS.serverReflection.serverReflectionInfo, (call) => {
      const services = registry.methods.map(({ service }) => service);
      call.onMessage = (request) => void call.write(reflect(request, services));
      call.onEnd = () => call.end();
    });
  }
}
