/** The responses of gRPC reflection, for a member and for the proxy. It keeps no state. */
import { base64Decode, StatusCode } from "@quorate/base";
import { type FileDescriptor, fileDescriptors } from "./gen/descriptors.ts";
import {
  type ServerReflectionRequest,
  type ServerReflectionResponse,
  ServerReflectionService,
} from "./gen/reflection.ts";
import type { Method } from "./wire/method.ts";

type Response = ServerReflectionResponse["messageResponse"];

const V1 = ServerReflectionService.serverReflectionInfo;

/** Reflection is served under both v1 and v1alpha, because many clients know only v1alpha. */
export const REFLECTION_METHODS: readonly Method<ServerReflectionRequest, ServerReflectionResponse>[] = [
  V1,
  { ...V1, path: "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo" },
];

/** Answers a reflection request. `services` has the full names of the served services, and may have duplicates. */
export function reflect(request: ServerReflectionRequest, services: readonly string[]): ServerReflectionResponse {
  return { validHost: request.host, originalRequest: request, messageResponse: responseTo(request, services) };
}

function responseTo({ messageRequest: asked }: ServerReflectionRequest, services: readonly string[]): Response {
  if (asked === undefined) return error(StatusCode.InvalidArgument, "the request has no message_request");
  const files = fileDescriptors();
  switch (asked.kind) {
    case "listServices": {
      const service = [...new Set(services)].sort().map((name) => ({ name }));
      return { kind: "listServicesResponse", value: { service } };
    }
    case "fileByFilename":
      return withImports(
        files.find(({ name }) => name === asked.value),
        files,
      );
    case "fileContainingSymbol":
      return withImports(
        files.find((file) => declares(file, asked.value)),
        files,
      );
    case "fileContainingExtension":
      return error(StatusCode.NotFound, "there are no extensions");
    case "allExtensionNumbersOfType":
      if (!files.some((file) => declares(file, asked.value))) return error(StatusCode.NotFound, "no such type");
      return { kind: "allExtensionNumbersResponse", value: { baseTypeName: asked.value, extensionNumber: [] } };
  }
}

/**
 * Whether a file declares `symbol`. For a method, field or nested type, only the enclosing top-level name is checked.
 * The client looks up the rest in the file's descriptor.
 */
function declares({ packageName, symbols }: FileDescriptor, symbol: string): boolean {
  const [name = ""] = symbol.slice(packageName.length + 1).split(".", 1);
  return symbol.startsWith(`${packageName}.`) && symbols.split(" ").includes(name);
}

function withImports(file: FileDescriptor | undefined, files: readonly FileDescriptor[]): Response {
  if (file === undefined) return error(StatusCode.NotFound, "no such file or symbol");
  const all = [file, ...files.filter(({ name }) => file.imports.includes(name))];
  const fileDescriptorProto = all.map(({ base64 }) => base64Decode(base64)!);
  return { kind: "fileDescriptorResponse", value: { fileDescriptorProto } };
}

function error(errorCode: StatusCode, errorMessage: string): Response {
  return { kind: "errorResponse", value: { errorCode, errorMessage } };
}
