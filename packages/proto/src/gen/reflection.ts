/**
 * gRPC's reflection service, field-compatible with grpc.reflection.v1. v1alpha differs only in its package name.
 * Generated from proto/reflection.proto by `npm run protogen`; do not edit.
 */
import type { Method } from "../wire/method.ts";
import { Reader } from "../wire/reader.ts";
import { sizeInt, sizeNumber, sizeString, Writer } from "../wire/writer.ts";

/** Which field of `ServerReflectionRequest.messageRequest` is set. */
export type ServerReflectionRequestMessageRequest =
  | { readonly kind: "fileByFilename"; readonly value: string }
  | { readonly kind: "fileContainingSymbol"; readonly value: string }
  | { readonly kind: "fileContainingExtension"; readonly value: ExtensionRequest }
  | { readonly kind: "allExtensionNumbersOfType"; readonly value: string }
  | { readonly kind: "listServices"; readonly value: string };

export type ServerReflectionRequest = {
  host: string;
  messageRequest: ServerReflectionRequestMessageRequest | undefined;
};

/** A ServerReflectionRequest with defaults for what `init` leaves out. */
export function newServerReflectionRequest(init: Partial<ServerReflectionRequest> = {}): ServerReflectionRequest {
  return {
    host: init.host ?? "",
    messageRequest: init.messageRequest,
  };
}

/** Encoded length in bytes. */
export function sizeServerReflectionRequest(x: ServerReflectionRequest): number {
  let size = 0;
  if (x.host !== "") size += 1 + sizeString(x.host);
  if (x.messageRequest !== undefined) {
    const one = x.messageRequest;
    switch (one.kind) {
      case "fileByFilename": {
        size += 1 + sizeString(one.value);
        break;
      }
      case "fileContainingSymbol": {
        size += 1 + sizeString(one.value);
        break;
      }
      case "fileContainingExtension": {
        const length = sizeExtensionRequest(one.value);
        size += 1 + sizeNumber(length) + length;
        break;
      }
      case "allExtensionNumbersOfType": {
        size += 1 + sizeString(one.value);
        break;
      }
      case "listServices": {
        size += 1 + sizeString(one.value);
        break;
      }
    }
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeServerReflectionRequest` bytes. */
export function writeServerReflectionRequest(w: Writer, x: ServerReflectionRequest): void {
  if (x.host !== "") {
    w.number(10);
    w.string(x.host);
  }
  if (x.messageRequest !== undefined) {
    const one = x.messageRequest;
    switch (one.kind) {
      case "fileByFilename": {
        w.number(26);
        w.string(one.value);
        break;
      }
      case "fileContainingSymbol": {
        w.number(34);
        w.string(one.value);
        break;
      }
      case "fileContainingExtension": {
        w.number(42);
        w.number(sizeExtensionRequest(one.value));
        writeExtensionRequest(w, one.value);
        break;
      }
      case "allExtensionNumbersOfType": {
        w.number(50);
        w.string(one.value);
        break;
      }
      case "listServices": {
        w.number(58);
        w.string(one.value);
        break;
      }
    }
  }
}

const serverReflectionRequestNumbers: readonly number[] = [1, 3, 4, 5, 6, 7];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readServerReflectionRequest(r: Reader): ServerReflectionRequest {
  let host = "";
  let messageRequest: ServerReflectionRequestMessageRequest | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        host = r.string();
        break;
      case 26:
        messageRequest = { kind: "fileByFilename", value: r.string() };
        break;
      case 34:
        messageRequest = { kind: "fileContainingSymbol", value: r.string() };
        break;
      case 42: {
        const outer = r.enter();
        messageRequest = { kind: "fileContainingExtension", value: readExtensionRequest(r) };
        r.leave(outer);
        break;
      }
      case 50:
        messageRequest = { kind: "allExtensionNumbersOfType", value: r.string() };
        break;
      case 58:
        messageRequest = { kind: "listServices", value: r.string() };
        break;
      default:
        r.skip(tag, serverReflectionRequestNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    host,
    messageRequest,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeServerReflectionRequest(x: ServerReflectionRequest): Uint8Array {
  const bytes = new Uint8Array(sizeServerReflectionRequest(x));
  writeServerReflectionRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeServerReflectionRequest(bytes: Uint8Array): ServerReflectionRequest {
  return readServerReflectionRequest(new Reader(bytes));
}

export type ExtensionRequest = {
  containingType: string;
  extensionNumber: number;
};

/** An ExtensionRequest with defaults for what `init` leaves out. */
export function newExtensionRequest(init: Partial<ExtensionRequest> = {}): ExtensionRequest {
  return {
    containingType: init.containingType ?? "",
    extensionNumber: init.extensionNumber ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeExtensionRequest(x: ExtensionRequest): number {
  let size = 0;
  if (x.containingType !== "") size += 1 + sizeString(x.containingType);
  if (x.extensionNumber !== 0) size += 1 + sizeInt(x.extensionNumber);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeExtensionRequest` bytes. */
export function writeExtensionRequest(w: Writer, x: ExtensionRequest): void {
  if (x.containingType !== "") {
    w.number(10);
    w.string(x.containingType);
  }
  if (x.extensionNumber !== 0) {
    w.number(16);
    w.int(x.extensionNumber);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readExtensionRequest(r: Reader): ExtensionRequest {
  let containingType = "";
  let extensionNumber = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        containingType = r.string();
        break;
      case 16:
        extensionNumber = r.int32();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    containingType,
    extensionNumber,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeExtensionRequest(x: ExtensionRequest): Uint8Array {
  const bytes = new Uint8Array(sizeExtensionRequest(x));
  writeExtensionRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeExtensionRequest(bytes: Uint8Array): ExtensionRequest {
  return readExtensionRequest(new Reader(bytes));
}

/** Which field of `ServerReflectionResponse.messageResponse` is set. */
export type ServerReflectionResponseMessageResponse =
  | { readonly kind: "fileDescriptorResponse"; readonly value: FileDescriptorResponse }
  | { readonly kind: "allExtensionNumbersResponse"; readonly value: ExtensionNumberResponse }
  | { readonly kind: "listServicesResponse"; readonly value: ListServiceResponse }
  | { readonly kind: "errorResponse"; readonly value: ErrorResponse };

export type ServerReflectionResponse = {
  validHost: string;
  originalRequest: ServerReflectionRequest | undefined;
  messageResponse: ServerReflectionResponseMessageResponse | undefined;
};

/** A ServerReflectionResponse with defaults for what `init` leaves out. */
export function newServerReflectionResponse(init: Partial<ServerReflectionResponse> = {}): ServerReflectionResponse {
  return {
    validHost: init.validHost ?? "",
    originalRequest: init.originalRequest,
    messageResponse: init.messageResponse,
  };
}

/** Encoded length in bytes. */
export function sizeServerReflectionResponse(x: ServerReflectionResponse): number {
  let size = 0;
  if (x.validHost !== "") size += 1 + sizeString(x.validHost);
  if (x.originalRequest !== undefined) {
    const length = sizeServerReflectionRequest(x.originalRequest);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.messageResponse !== undefined) {
    const one = x.messageResponse;
    switch (one.kind) {
      case "fileDescriptorResponse": {
        const length = sizeFileDescriptorResponse(one.value);
        size += 1 + sizeNumber(length) + length;
        break;
      }
      case "allExtensionNumbersResponse": {
        const length = sizeExtensionNumberResponse(one.value);
        size += 1 + sizeNumber(length) + length;
        break;
      }
      case "listServicesResponse": {
        const length = sizeListServiceResponse(one.value);
        size += 1 + sizeNumber(length) + length;
        break;
      }
      case "errorResponse": {
        const length = sizeErrorResponse(one.value);
        size += 1 + sizeNumber(length) + length;
        break;
      }
    }
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeServerReflectionResponse` bytes. */
export function writeServerReflectionResponse(w: Writer, x: ServerReflectionResponse): void {
  if (x.validHost !== "") {
    w.number(10);
    w.string(x.validHost);
  }
  if (x.originalRequest !== undefined) {
    w.number(18);
    w.number(sizeServerReflectionRequest(x.originalRequest));
    writeServerReflectionRequest(w, x.originalRequest);
  }
  if (x.messageResponse !== undefined) {
    const one = x.messageResponse;
    switch (one.kind) {
      case "fileDescriptorResponse": {
        w.number(34);
        w.number(sizeFileDescriptorResponse(one.value));
        writeFileDescriptorResponse(w, one.value);
        break;
      }
      case "allExtensionNumbersResponse": {
        w.number(42);
        w.number(sizeExtensionNumberResponse(one.value));
        writeExtensionNumberResponse(w, one.value);
        break;
      }
      case "listServicesResponse": {
        w.number(50);
        w.number(sizeListServiceResponse(one.value));
        writeListServiceResponse(w, one.value);
        break;
      }
      case "errorResponse": {
        w.number(58);
        w.number(sizeErrorResponse(one.value));
        writeErrorResponse(w, one.value);
        break;
      }
    }
  }
}

const serverReflectionResponseNumbers: readonly number[] = [1, 2, 4, 5, 6, 7];

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readServerReflectionResponse(r: Reader): ServerReflectionResponse {
  let validHost = "";
  let originalRequest: ServerReflectionRequest | undefined;
  let messageResponse: ServerReflectionResponseMessageResponse | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        validHost = r.string();
        break;
      case 18: {
        const outer = r.enter();
        originalRequest = readServerReflectionRequest(r);
        r.leave(outer);
        break;
      }
      case 34: {
        const outer = r.enter();
        messageResponse = { kind: "fileDescriptorResponse", value: readFileDescriptorResponse(r) };
        r.leave(outer);
        break;
      }
      case 42: {
        const outer = r.enter();
        messageResponse = { kind: "allExtensionNumbersResponse", value: readExtensionNumberResponse(r) };
        r.leave(outer);
        break;
      }
      case 50: {
        const outer = r.enter();
        messageResponse = { kind: "listServicesResponse", value: readListServiceResponse(r) };
        r.leave(outer);
        break;
      }
      case 58: {
        const outer = r.enter();
        messageResponse = { kind: "errorResponse", value: readErrorResponse(r) };
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, serverReflectionResponseNumbers.includes(tag >>> 3) ? tag >>> 3 : 0);
    }
  }
  return {
    validHost,
    originalRequest,
    messageResponse,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeServerReflectionResponse(x: ServerReflectionResponse): Uint8Array {
  const bytes = new Uint8Array(sizeServerReflectionResponse(x));
  writeServerReflectionResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeServerReflectionResponse(bytes: Uint8Array): ServerReflectionResponse {
  return readServerReflectionResponse(new Reader(bytes));
}

export type FileDescriptorResponse = {
  /** Encoded google.protobuf.FileDescriptorProto messages. The requested file comes first, followed by its imports. */
  fileDescriptorProto: Uint8Array[];
};

/** A FileDescriptorResponse with defaults for what `init` leaves out. */
export function newFileDescriptorResponse(init: Partial<FileDescriptorResponse> = {}): FileDescriptorResponse {
  return {
    fileDescriptorProto: init.fileDescriptorProto ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeFileDescriptorResponse(x: FileDescriptorResponse): number {
  let size = 0;
  for (let i = 0; i < x.fileDescriptorProto.length; i++) size += 1 + sizeNumber(x.fileDescriptorProto[i]!.length) + x.fileDescriptorProto[i]!.length;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeFileDescriptorResponse` bytes. */
export function writeFileDescriptorResponse(w: Writer, x: FileDescriptorResponse): void {
  for (let i = 0; i < x.fileDescriptorProto.length; i++) {
    w.number(10);
    w.view(x.fileDescriptorProto[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readFileDescriptorResponse(r: Reader): FileDescriptorResponse {
  const fileDescriptorProto: Uint8Array[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        fileDescriptorProto.push(r.view());
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    fileDescriptorProto,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeFileDescriptorResponse(x: FileDescriptorResponse): Uint8Array {
  const bytes = new Uint8Array(sizeFileDescriptorResponse(x));
  writeFileDescriptorResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeFileDescriptorResponse(bytes: Uint8Array): FileDescriptorResponse {
  return readFileDescriptorResponse(new Reader(bytes));
}

export type ExtensionNumberResponse = {
  baseTypeName: string;
  extensionNumber: number[];
};

/** An ExtensionNumberResponse with defaults for what `init` leaves out. */
export function newExtensionNumberResponse(init: Partial<ExtensionNumberResponse> = {}): ExtensionNumberResponse {
  return {
    baseTypeName: init.baseTypeName ?? "",
    extensionNumber: init.extensionNumber ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeExtensionNumberResponse(x: ExtensionNumberResponse): number {
  let size = 0;
  if (x.baseTypeName !== "") size += 1 + sizeString(x.baseTypeName);
  if (x.extensionNumber.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.extensionNumber.length; i++) length += sizeInt(x.extensionNumber[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeExtensionNumberResponse` bytes. */
export function writeExtensionNumberResponse(w: Writer, x: ExtensionNumberResponse): void {
  if (x.baseTypeName !== "") {
    w.number(10);
    w.string(x.baseTypeName);
  }
  if (x.extensionNumber.length !== 0) {
    let length = 0;
    for (let i = 0; i < x.extensionNumber.length; i++) length += sizeInt(x.extensionNumber[i]!);
    w.number(18);
    w.number(length);
    for (let i = 0; i < x.extensionNumber.length; i++) w.int(x.extensionNumber[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readExtensionNumberResponse(r: Reader): ExtensionNumberResponse {
  let baseTypeName = "";
  const extensionNumber: number[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        baseTypeName = r.string();
        break;
      case 16:
        extensionNumber.push(r.int32());
        break;
      case 18: {
        const outer = r.enter();
        while (r.pos < r.end) extensionNumber.push(r.int32());
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 2);
    }
  }
  return {
    baseTypeName,
    extensionNumber,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeExtensionNumberResponse(x: ExtensionNumberResponse): Uint8Array {
  const bytes = new Uint8Array(sizeExtensionNumberResponse(x));
  writeExtensionNumberResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeExtensionNumberResponse(bytes: Uint8Array): ExtensionNumberResponse {
  return readExtensionNumberResponse(new Reader(bytes));
}

export type ListServiceResponse = {
  service: ServiceResponse[];
};

/** A ListServiceResponse with defaults for what `init` leaves out. */
export function newListServiceResponse(init: Partial<ListServiceResponse> = {}): ListServiceResponse {
  return {
    service: init.service ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeListServiceResponse(x: ListServiceResponse): number {
  let size = 0;
  for (let i = 0; i < x.service.length; i++) {
    const length = sizeServiceResponse(x.service[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeListServiceResponse` bytes. */
export function writeListServiceResponse(w: Writer, x: ListServiceResponse): void {
  for (let i = 0; i < x.service.length; i++) {
    w.number(10);
    w.number(sizeServiceResponse(x.service[i]!));
    writeServiceResponse(w, x.service[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readListServiceResponse(r: Reader): ListServiceResponse {
  const service: ServiceResponse[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        service.push(readServiceResponse(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    service,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeListServiceResponse(x: ListServiceResponse): Uint8Array {
  const bytes = new Uint8Array(sizeListServiceResponse(x));
  writeListServiceResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeListServiceResponse(bytes: Uint8Array): ListServiceResponse {
  return readListServiceResponse(new Reader(bytes));
}

export type ServiceResponse = {
  name: string;
};

/** A ServiceResponse with defaults for what `init` leaves out. */
export function newServiceResponse(init: Partial<ServiceResponse> = {}): ServiceResponse {
  return {
    name: init.name ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeServiceResponse(x: ServiceResponse): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeServiceResponse` bytes. */
export function writeServiceResponse(w: Writer, x: ServiceResponse): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readServiceResponse(r: Reader): ServiceResponse {
  let name = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    name,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeServiceResponse(x: ServiceResponse): Uint8Array {
  const bytes = new Uint8Array(sizeServiceResponse(x));
  writeServiceResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeServiceResponse(bytes: Uint8Array): ServiceResponse {
  return readServiceResponse(new Reader(bytes));
}

export type ErrorResponse = {
  /** A gRPC status code. */
  errorCode: number;
  errorMessage: string;
};

/** An ErrorResponse with defaults for what `init` leaves out. */
export function newErrorResponse(init: Partial<ErrorResponse> = {}): ErrorResponse {
  return {
    errorCode: init.errorCode ?? 0,
    errorMessage: init.errorMessage ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeErrorResponse(x: ErrorResponse): number {
  let size = 0;
  if (x.errorCode !== 0) size += 1 + sizeInt(x.errorCode);
  if (x.errorMessage !== "") size += 1 + sizeString(x.errorMessage);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeErrorResponse` bytes. */
export function writeErrorResponse(w: Writer, x: ErrorResponse): void {
  if (x.errorCode !== 0) {
    w.number(8);
    w.int(x.errorCode);
  }
  if (x.errorMessage !== "") {
    w.number(18);
    w.string(x.errorMessage);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readErrorResponse(r: Reader): ErrorResponse {
  let errorCode = 0;
  let errorMessage = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 8:
        errorCode = r.int32();
        break;
      case 18:
        errorMessage = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    errorCode,
    errorMessage,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeErrorResponse(x: ErrorResponse): Uint8Array {
  const bytes = new Uint8Array(sizeErrorResponse(x));
  writeErrorResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeErrorResponse(bytes: Uint8Array): ErrorResponse {
  return readErrorResponse(new Reader(bytes));
}

/** The methods of ServerReflection. */
export const ServerReflectionService: {
  readonly serverReflectionInfo: Method<ServerReflectionRequest, ServerReflectionResponse>;
} = {
  serverReflectionInfo: {
    path: "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
    isClientStreaming: true,
    isServerStreaming: true,
    encodeRequest: encodeServerReflectionRequest,
    sizeRequest: sizeServerReflectionRequest,
    writeRequest: writeServerReflectionRequest,
    decodeRequest: decodeServerReflectionRequest,
    encodeResponse: encodeServerReflectionResponse,
    sizeResponse: sizeServerReflectionResponse,
    writeResponse: writeServerReflectionResponse,
    decodeResponse: decodeServerReflectionResponse,
  },
};
