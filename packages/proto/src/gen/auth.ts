/**
 * The Auth service turns auth on and off, manages users and roles, and issues tokens. It is field-compatible with
 * etcdserverpb.
 * Generated from proto/auth.proto by `npm run protogen`; do not edit.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { type UserAddOptions, readUserAddOptions, sizeUserAddOptions, writeUserAddOptions, type Permission, readPermission, sizePermission, writePermission } from "./authpb.ts";
import { type ResponseHeader, readResponseHeader, sizeResponseHeader, writeResponseHeader } from "./header.ts";
import type { Method } from "../wire/method.ts";
import { Reader } from "../wire/reader.ts";
import { sizeNumber, sizeString, Writer } from "../wire/writer.ts";

export type AuthEnableRequest = Record<never, never>;

/** The AuthEnableRequest. */
export function newAuthEnableRequest(): AuthEnableRequest {
  return {};
}

/** Encoded length in bytes. */
export function sizeAuthEnableRequest(_x: AuthEnableRequest): number {
  return 0;
}

/** Writes the fields; the writer's array must have space for `sizeAuthEnableRequest` bytes. */
export function writeAuthEnableRequest(_w: Writer, _x: AuthEnableRequest): void {
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthEnableRequest(r: Reader): AuthEnableRequest {
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    r.skip(tag, 0);
  }
  return {};
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthEnableRequest(x: AuthEnableRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthEnableRequest(x));
  writeAuthEnableRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthEnableRequest(bytes: Uint8Array): AuthEnableRequest {
  return readAuthEnableRequest(new Reader(bytes));
}

export type AuthEnableResponse = {
  header: ResponseHeader | undefined;
};

/** An AuthEnableResponse with defaults for what `init` leaves out. */
export function newAuthEnableResponse(init: Partial<AuthEnableResponse> = {}): AuthEnableResponse {
  return {
    header: init.header,
  };
}

/** Encoded length in bytes. */
export function sizeAuthEnableResponse(x: AuthEnableResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthEnableResponse` bytes. */
export function writeAuthEnableResponse(w: Writer, x: AuthEnableResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthEnableResponse(r: Reader): AuthEnableResponse {
  let header: ResponseHeader | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 1);
    }
  }
  return {
    header,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthEnableResponse(x: AuthEnableResponse): Uint8Array {
  const bytes = new Uint8Array(sizeAuthEnableResponse(x));
  writeAuthEnableResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthEnableResponse(bytes: Uint8Array): AuthEnableResponse {
  return readAuthEnableResponse(new Reader(bytes));
}

export type AuthDisableRequest = Record<never, never>;

export const newAuthDisableRequest: typeof newAuthEnableRequest = newAuthEnableRequest;
export const sizeAuthDisableRequest: typeof sizeAuthEnableRequest = sizeAuthEnableRequest;
export const writeAuthDisableRequest: typeof writeAuthEnableRequest = writeAuthEnableRequest;
export const readAuthDisableRequest: typeof readAuthEnableRequest = readAuthEnableRequest;
export const encodeAuthDisableRequest: typeof encodeAuthEnableRequest = encodeAuthEnableRequest;
export const decodeAuthDisableRequest: typeof decodeAuthEnableRequest = decodeAuthEnableRequest;

export type AuthDisableResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthDisableResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthDisableResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthDisableResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthDisableResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthDisableResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthDisableResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthStatusRequest = Record<never, never>;

export const newAuthStatusRequest: typeof newAuthEnableRequest = newAuthEnableRequest;
export const sizeAuthStatusRequest: typeof sizeAuthEnableRequest = sizeAuthEnableRequest;
export const writeAuthStatusRequest: typeof writeAuthEnableRequest = writeAuthEnableRequest;
export const readAuthStatusRequest: typeof readAuthEnableRequest = readAuthEnableRequest;
export const encodeAuthStatusRequest: typeof encodeAuthEnableRequest = encodeAuthEnableRequest;
export const decodeAuthStatusRequest: typeof decodeAuthEnableRequest = decodeAuthEnableRequest;

export type AuthStatusResponse = {
  header: ResponseHeader | undefined;
  enabled: boolean;
  authRevision: number;
};

/** An AuthStatusResponse with defaults for what `init` leaves out. */
export function newAuthStatusResponse(init: Partial<AuthStatusResponse> = {}): AuthStatusResponse {
  return {
    header: init.header,
    enabled: init.enabled ?? false,
    authRevision: init.authRevision ?? 0,
  };
}

/** Encoded length in bytes. */
export function sizeAuthStatusResponse(x: AuthStatusResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.enabled) size += 2;
  if (x.authRevision !== 0) size += 1 + sizeNumber(x.authRevision);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthStatusResponse` bytes. */
export function writeAuthStatusResponse(w: Writer, x: AuthStatusResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  if (x.enabled) {
    w.number(16);
    w.bool(x.enabled);
  }
  if (x.authRevision !== 0) {
    w.number(24);
    w.number(x.authRevision);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthStatusResponse(r: Reader): AuthStatusResponse {
  let header: ResponseHeader | undefined;
  let enabled = false;
  let authRevision = 0;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 16:
        enabled = r.bool();
        break;
      case 24:
        authRevision = r.number();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    header,
    enabled,
    authRevision,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthStatusResponse(x: AuthStatusResponse): Uint8Array {
  const bytes = new Uint8Array(sizeAuthStatusResponse(x));
  writeAuthStatusResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthStatusResponse(bytes: Uint8Array): AuthStatusResponse {
  return readAuthStatusResponse(new Reader(bytes));
}

export type AuthenticateRequest = {
  name: string;
  password: string;
};

/** An AuthenticateRequest with defaults for what `init` leaves out. */
export function newAuthenticateRequest(init: Partial<AuthenticateRequest> = {}): AuthenticateRequest {
  return {
    name: init.name ?? "",
    password: init.password ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeAuthenticateRequest(x: AuthenticateRequest): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.password !== "") size += 1 + sizeString(x.password);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthenticateRequest` bytes. */
export function writeAuthenticateRequest(w: Writer, x: AuthenticateRequest): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.password !== "") {
    w.number(18);
    w.string(x.password);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthenticateRequest(r: Reader): AuthenticateRequest {
  let name = "";
  let password = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18:
        password = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    name,
    password,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthenticateRequest(x: AuthenticateRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthenticateRequest(x));
  writeAuthenticateRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthenticateRequest(bytes: Uint8Array): AuthenticateRequest {
  return readAuthenticateRequest(new Reader(bytes));
}

export type AuthenticateResponse = {
  header: ResponseHeader | undefined;
  token: string;
};

/** An AuthenticateResponse with defaults for what `init` leaves out. */
export function newAuthenticateResponse(init: Partial<AuthenticateResponse> = {}): AuthenticateResponse {
  return {
    header: init.header,
    token: init.token ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeAuthenticateResponse(x: AuthenticateResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.token !== "") size += 1 + sizeString(x.token);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthenticateResponse` bytes. */
export function writeAuthenticateResponse(w: Writer, x: AuthenticateResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  if (x.token !== "") {
    w.number(18);
    w.string(x.token);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthenticateResponse(r: Reader): AuthenticateResponse {
  let header: ResponseHeader | undefined;
  let token = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 18:
        token = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    header,
    token,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthenticateResponse(x: AuthenticateResponse): Uint8Array {
  const bytes = new Uint8Array(sizeAuthenticateResponse(x));
  writeAuthenticateResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthenticateResponse(bytes: Uint8Array): AuthenticateResponse {
  return readAuthenticateResponse(new Reader(bytes));
}

export type AuthUserAddRequest = {
  name: string;
  password: string;
  options: UserAddOptions | undefined;
  /** The password's bcrypt hash, in base64. The raft log stores this hash instead of the password. */
  hashedPassword: string;
};

/** An AuthUserAddRequest with defaults for what `init` leaves out. */
export function newAuthUserAddRequest(init: Partial<AuthUserAddRequest> = {}): AuthUserAddRequest {
  return {
    name: init.name ?? "",
    password: init.password ?? "",
    options: init.options,
    hashedPassword: init.hashedPassword ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeAuthUserAddRequest(x: AuthUserAddRequest): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.password !== "") size += 1 + sizeString(x.password);
  if (x.options !== undefined) {
    const length = sizeUserAddOptions(x.options);
    size += 1 + sizeNumber(length) + length;
  }
  if (x.hashedPassword !== "") size += 1 + sizeString(x.hashedPassword);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthUserAddRequest` bytes. */
export function writeAuthUserAddRequest(w: Writer, x: AuthUserAddRequest): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.password !== "") {
    w.number(18);
    w.string(x.password);
  }
  if (x.options !== undefined) {
    w.number(26);
    w.number(sizeUserAddOptions(x.options));
    writeUserAddOptions(w, x.options);
  }
  if (x.hashedPassword !== "") {
    w.number(34);
    w.string(x.hashedPassword);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthUserAddRequest(r: Reader): AuthUserAddRequest {
  let name = "";
  let password = "";
  let options: UserAddOptions | undefined;
  let hashedPassword = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18:
        password = r.string();
        break;
      case 26: {
        const outer = r.enter();
        options = readUserAddOptions(r);
        r.leave(outer);
        break;
      }
      case 34:
        hashedPassword = r.string();
        break;
      default:
        r.skip(tag, 4);
    }
  }
  return {
    name,
    password,
    options,
    hashedPassword,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthUserAddRequest(x: AuthUserAddRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthUserAddRequest(x));
  writeAuthUserAddRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthUserAddRequest(bytes: Uint8Array): AuthUserAddRequest {
  return readAuthUserAddRequest(new Reader(bytes));
}

export type AuthUserAddResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthUserAddResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthUserAddResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthUserAddResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthUserAddResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthUserAddResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthUserAddResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthUserGetRequest = {
  name: string;
};

/** An AuthUserGetRequest with defaults for what `init` leaves out. */
export function newAuthUserGetRequest(init: Partial<AuthUserGetRequest> = {}): AuthUserGetRequest {
  return {
    name: init.name ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeAuthUserGetRequest(x: AuthUserGetRequest): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthUserGetRequest` bytes. */
export function writeAuthUserGetRequest(w: Writer, x: AuthUserGetRequest): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthUserGetRequest(r: Reader): AuthUserGetRequest {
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
export function encodeAuthUserGetRequest(x: AuthUserGetRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthUserGetRequest(x));
  writeAuthUserGetRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthUserGetRequest(bytes: Uint8Array): AuthUserGetRequest {
  return readAuthUserGetRequest(new Reader(bytes));
}

export type AuthUserGetResponse = {
  header: ResponseHeader | undefined;
  roles: string[];
};

/** An AuthUserGetResponse with defaults for what `init` leaves out. */
export function newAuthUserGetResponse(init: Partial<AuthUserGetResponse> = {}): AuthUserGetResponse {
  return {
    header: init.header,
    roles: init.roles ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeAuthUserGetResponse(x: AuthUserGetResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.roles.length; i++) size += 1 + sizeString(x.roles[i]!);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthUserGetResponse` bytes. */
export function writeAuthUserGetResponse(w: Writer, x: AuthUserGetResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  for (let i = 0; i < x.roles.length; i++) {
    w.number(18);
    w.string(x.roles[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthUserGetResponse(r: Reader): AuthUserGetResponse {
  let header: ResponseHeader | undefined;
  const roles: string[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 18:
        roles.push(r.string());
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    header,
    roles,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthUserGetResponse(x: AuthUserGetResponse): Uint8Array {
  const bytes = new Uint8Array(sizeAuthUserGetResponse(x));
  writeAuthUserGetResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthUserGetResponse(bytes: Uint8Array): AuthUserGetResponse {
  return readAuthUserGetResponse(new Reader(bytes));
}

export type AuthUserDeleteRequest = {
  name: string;
};

export const newAuthUserDeleteRequest: typeof newAuthUserGetRequest = newAuthUserGetRequest;
export const sizeAuthUserDeleteRequest: typeof sizeAuthUserGetRequest = sizeAuthUserGetRequest;
export const writeAuthUserDeleteRequest: typeof writeAuthUserGetRequest = writeAuthUserGetRequest;
export const readAuthUserDeleteRequest: typeof readAuthUserGetRequest = readAuthUserGetRequest;
export const encodeAuthUserDeleteRequest: typeof encodeAuthUserGetRequest = encodeAuthUserGetRequest;
export const decodeAuthUserDeleteRequest: typeof decodeAuthUserGetRequest = decodeAuthUserGetRequest;

export type AuthUserDeleteResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthUserDeleteResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthUserDeleteResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthUserDeleteResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthUserDeleteResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthUserDeleteResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthUserDeleteResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthUserChangePasswordRequest = {
  name: string;
  password: string;
  /** The new password's bcrypt hash, in base64. The raft log stores this hash instead of the password. */
  hashedPassword: string;
};

/** An AuthUserChangePasswordRequest with defaults for what `init` leaves out. */
export function newAuthUserChangePasswordRequest(init: Partial<AuthUserChangePasswordRequest> = {}): AuthUserChangePasswordRequest {
  return {
    name: init.name ?? "",
    password: init.password ?? "",
    hashedPassword: init.hashedPassword ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeAuthUserChangePasswordRequest(x: AuthUserChangePasswordRequest): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.password !== "") size += 1 + sizeString(x.password);
  if (x.hashedPassword !== "") size += 1 + sizeString(x.hashedPassword);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthUserChangePasswordRequest` bytes. */
export function writeAuthUserChangePasswordRequest(w: Writer, x: AuthUserChangePasswordRequest): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.password !== "") {
    w.number(18);
    w.string(x.password);
  }
  if (x.hashedPassword !== "") {
    w.number(26);
    w.string(x.hashedPassword);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthUserChangePasswordRequest(r: Reader): AuthUserChangePasswordRequest {
  let name = "";
  let password = "";
  let hashedPassword = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18:
        password = r.string();
        break;
      case 26:
        hashedPassword = r.string();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    name,
    password,
    hashedPassword,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthUserChangePasswordRequest(x: AuthUserChangePasswordRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthUserChangePasswordRequest(x));
  writeAuthUserChangePasswordRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthUserChangePasswordRequest(bytes: Uint8Array): AuthUserChangePasswordRequest {
  return readAuthUserChangePasswordRequest(new Reader(bytes));
}

export type AuthUserChangePasswordResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthUserChangePasswordResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthUserChangePasswordResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthUserChangePasswordResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthUserChangePasswordResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthUserChangePasswordResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthUserChangePasswordResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthUserGrantRoleRequest = {
  user: string;
  role: string;
};

/** An AuthUserGrantRoleRequest with defaults for what `init` leaves out. */
export function newAuthUserGrantRoleRequest(init: Partial<AuthUserGrantRoleRequest> = {}): AuthUserGrantRoleRequest {
  return {
    user: init.user ?? "",
    role: init.role ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeAuthUserGrantRoleRequest(x: AuthUserGrantRoleRequest): number {
  let size = 0;
  if (x.user !== "") size += 1 + sizeString(x.user);
  if (x.role !== "") size += 1 + sizeString(x.role);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthUserGrantRoleRequest` bytes. */
export function writeAuthUserGrantRoleRequest(w: Writer, x: AuthUserGrantRoleRequest): void {
  if (x.user !== "") {
    w.number(10);
    w.string(x.user);
  }
  if (x.role !== "") {
    w.number(18);
    w.string(x.role);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthUserGrantRoleRequest(r: Reader): AuthUserGrantRoleRequest {
  let user = "";
  let role = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        user = r.string();
        break;
      case 18:
        role = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    user,
    role,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthUserGrantRoleRequest(x: AuthUserGrantRoleRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthUserGrantRoleRequest(x));
  writeAuthUserGrantRoleRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthUserGrantRoleRequest(bytes: Uint8Array): AuthUserGrantRoleRequest {
  return readAuthUserGrantRoleRequest(new Reader(bytes));
}

export type AuthUserGrantRoleResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthUserGrantRoleResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthUserGrantRoleResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthUserGrantRoleResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthUserGrantRoleResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthUserGrantRoleResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthUserGrantRoleResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthUserRevokeRoleRequest = {
  name: string;
  role: string;
};

/** An AuthUserRevokeRoleRequest with defaults for what `init` leaves out. */
export function newAuthUserRevokeRoleRequest(init: Partial<AuthUserRevokeRoleRequest> = {}): AuthUserRevokeRoleRequest {
  return {
    name: init.name ?? "",
    role: init.role ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeAuthUserRevokeRoleRequest(x: AuthUserRevokeRoleRequest): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.role !== "") size += 1 + sizeString(x.role);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthUserRevokeRoleRequest` bytes. */
export function writeAuthUserRevokeRoleRequest(w: Writer, x: AuthUserRevokeRoleRequest): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.role !== "") {
    w.number(18);
    w.string(x.role);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthUserRevokeRoleRequest(r: Reader): AuthUserRevokeRoleRequest {
  let name = "";
  let role = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18:
        role = r.string();
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    name,
    role,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthUserRevokeRoleRequest(x: AuthUserRevokeRoleRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthUserRevokeRoleRequest(x));
  writeAuthUserRevokeRoleRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthUserRevokeRoleRequest(bytes: Uint8Array): AuthUserRevokeRoleRequest {
  return readAuthUserRevokeRoleRequest(new Reader(bytes));
}

export type AuthUserRevokeRoleResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthUserRevokeRoleResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthUserRevokeRoleResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthUserRevokeRoleResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthUserRevokeRoleResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthUserRevokeRoleResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthUserRevokeRoleResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthUserListRequest = Record<never, never>;

export const newAuthUserListRequest: typeof newAuthEnableRequest = newAuthEnableRequest;
export const sizeAuthUserListRequest: typeof sizeAuthEnableRequest = sizeAuthEnableRequest;
export const writeAuthUserListRequest: typeof writeAuthEnableRequest = writeAuthEnableRequest;
export const readAuthUserListRequest: typeof readAuthEnableRequest = readAuthEnableRequest;
export const encodeAuthUserListRequest: typeof encodeAuthEnableRequest = encodeAuthEnableRequest;
export const decodeAuthUserListRequest: typeof decodeAuthEnableRequest = decodeAuthEnableRequest;

export type AuthUserListResponse = {
  header: ResponseHeader | undefined;
  users: string[];
};

/** An AuthUserListResponse with defaults for what `init` leaves out. */
export function newAuthUserListResponse(init: Partial<AuthUserListResponse> = {}): AuthUserListResponse {
  return {
    header: init.header,
    users: init.users ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeAuthUserListResponse(x: AuthUserListResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.users.length; i++) size += 1 + sizeString(x.users[i]!);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthUserListResponse` bytes. */
export function writeAuthUserListResponse(w: Writer, x: AuthUserListResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  for (let i = 0; i < x.users.length; i++) {
    w.number(18);
    w.string(x.users[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthUserListResponse(r: Reader): AuthUserListResponse {
  let header: ResponseHeader | undefined;
  const users: string[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 18:
        users.push(r.string());
        break;
      default:
        r.skip(tag, 2);
    }
  }
  return {
    header,
    users,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthUserListResponse(x: AuthUserListResponse): Uint8Array {
  const bytes = new Uint8Array(sizeAuthUserListResponse(x));
  writeAuthUserListResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthUserListResponse(bytes: Uint8Array): AuthUserListResponse {
  return readAuthUserListResponse(new Reader(bytes));
}

export type AuthRoleAddRequest = {
  name: string;
};

export const newAuthRoleAddRequest: typeof newAuthUserGetRequest = newAuthUserGetRequest;
export const sizeAuthRoleAddRequest: typeof sizeAuthUserGetRequest = sizeAuthUserGetRequest;
export const writeAuthRoleAddRequest: typeof writeAuthUserGetRequest = writeAuthUserGetRequest;
export const readAuthRoleAddRequest: typeof readAuthUserGetRequest = readAuthUserGetRequest;
export const encodeAuthRoleAddRequest: typeof encodeAuthUserGetRequest = encodeAuthUserGetRequest;
export const decodeAuthRoleAddRequest: typeof decodeAuthUserGetRequest = decodeAuthUserGetRequest;

export type AuthRoleAddResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthRoleAddResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthRoleAddResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthRoleAddResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthRoleAddResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthRoleAddResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthRoleAddResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthRoleGetRequest = {
  role: string;
};

/** An AuthRoleGetRequest with defaults for what `init` leaves out. */
export function newAuthRoleGetRequest(init: Partial<AuthRoleGetRequest> = {}): AuthRoleGetRequest {
  return {
    role: init.role ?? "",
  };
}

/** Encoded length in bytes. */
export function sizeAuthRoleGetRequest(x: AuthRoleGetRequest): number {
  let size = 0;
  if (x.role !== "") size += 1 + sizeString(x.role);
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthRoleGetRequest` bytes. */
export function writeAuthRoleGetRequest(w: Writer, x: AuthRoleGetRequest): void {
  if (x.role !== "") {
    w.number(10);
    w.string(x.role);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthRoleGetRequest(r: Reader): AuthRoleGetRequest {
  let role = "";
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        role = r.string();
        break;
      default:
        r.skip(tag, 1);
    }
  }
  return {
    role,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthRoleGetRequest(x: AuthRoleGetRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthRoleGetRequest(x));
  writeAuthRoleGetRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthRoleGetRequest(bytes: Uint8Array): AuthRoleGetRequest {
  return readAuthRoleGetRequest(new Reader(bytes));
}

export type AuthRoleGetResponse = {
  header: ResponseHeader | undefined;
  perm: Permission[];
};

/** An AuthRoleGetResponse with defaults for what `init` leaves out. */
export function newAuthRoleGetResponse(init: Partial<AuthRoleGetResponse> = {}): AuthRoleGetResponse {
  return {
    header: init.header,
    perm: init.perm ?? [],
  };
}

/** Encoded length in bytes. */
export function sizeAuthRoleGetResponse(x: AuthRoleGetResponse): number {
  let size = 0;
  if (x.header !== undefined) {
    const length = sizeResponseHeader(x.header);
    size += 1 + sizeNumber(length) + length;
  }
  for (let i = 0; i < x.perm.length; i++) {
    const length = sizePermission(x.perm[i]!);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthRoleGetResponse` bytes. */
export function writeAuthRoleGetResponse(w: Writer, x: AuthRoleGetResponse): void {
  if (x.header !== undefined) {
    w.number(10);
    w.number(sizeResponseHeader(x.header));
    writeResponseHeader(w, x.header);
  }
  for (let i = 0; i < x.perm.length; i++) {
    w.number(18);
    w.number(sizePermission(x.perm[i]!));
    writePermission(w, x.perm[i]!);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthRoleGetResponse(r: Reader): AuthRoleGetResponse {
  let header: ResponseHeader | undefined;
  const perm: Permission[] = [];
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10: {
        const outer = r.enter();
        header = readResponseHeader(r);
        r.leave(outer);
        break;
      }
      case 18: {
        const outer = r.enter();
        perm.push(readPermission(r));
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 2);
    }
  }
  return {
    header,
    perm,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthRoleGetResponse(x: AuthRoleGetResponse): Uint8Array {
  const bytes = new Uint8Array(sizeAuthRoleGetResponse(x));
  writeAuthRoleGetResponse(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthRoleGetResponse(bytes: Uint8Array): AuthRoleGetResponse {
  return readAuthRoleGetResponse(new Reader(bytes));
}

export type AuthRoleListRequest = Record<never, never>;

export const newAuthRoleListRequest: typeof newAuthEnableRequest = newAuthEnableRequest;
export const sizeAuthRoleListRequest: typeof sizeAuthEnableRequest = sizeAuthEnableRequest;
export const writeAuthRoleListRequest: typeof writeAuthEnableRequest = writeAuthEnableRequest;
export const readAuthRoleListRequest: typeof readAuthEnableRequest = readAuthEnableRequest;
export const encodeAuthRoleListRequest: typeof encodeAuthEnableRequest = encodeAuthEnableRequest;
export const decodeAuthRoleListRequest: typeof decodeAuthEnableRequest = decodeAuthEnableRequest;

export type AuthRoleListResponse = {
  header: ResponseHeader | undefined;
  roles: string[];
};

export const newAuthRoleListResponse: typeof newAuthUserGetResponse = newAuthUserGetResponse;
export const sizeAuthRoleListResponse: typeof sizeAuthUserGetResponse = sizeAuthUserGetResponse;
export const writeAuthRoleListResponse: typeof writeAuthUserGetResponse = writeAuthUserGetResponse;
export const readAuthRoleListResponse: typeof readAuthUserGetResponse = readAuthUserGetResponse;
export const encodeAuthRoleListResponse: typeof encodeAuthUserGetResponse = encodeAuthUserGetResponse;
export const decodeAuthRoleListResponse: typeof decodeAuthUserGetResponse = decodeAuthUserGetResponse;

export type AuthRoleDeleteRequest = {
  role: string;
};

export const newAuthRoleDeleteRequest: typeof newAuthRoleGetRequest = newAuthRoleGetRequest;
export const sizeAuthRoleDeleteRequest: typeof sizeAuthRoleGetRequest = sizeAuthRoleGetRequest;
export const writeAuthRoleDeleteRequest: typeof writeAuthRoleGetRequest = writeAuthRoleGetRequest;
export const readAuthRoleDeleteRequest: typeof readAuthRoleGetRequest = readAuthRoleGetRequest;
export const encodeAuthRoleDeleteRequest: typeof encodeAuthRoleGetRequest = encodeAuthRoleGetRequest;
export const decodeAuthRoleDeleteRequest: typeof decodeAuthRoleGetRequest = decodeAuthRoleGetRequest;

export type AuthRoleDeleteResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthRoleDeleteResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthRoleDeleteResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthRoleDeleteResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthRoleDeleteResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthRoleDeleteResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthRoleDeleteResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthRoleGrantPermissionRequest = {
  name: string;
  perm: Permission | undefined;
};

/** An AuthRoleGrantPermissionRequest with defaults for what `init` leaves out. */
export function newAuthRoleGrantPermissionRequest(init: Partial<AuthRoleGrantPermissionRequest> = {}): AuthRoleGrantPermissionRequest {
  return {
    name: init.name ?? "",
    perm: init.perm,
  };
}

/** Encoded length in bytes. */
export function sizeAuthRoleGrantPermissionRequest(x: AuthRoleGrantPermissionRequest): number {
  let size = 0;
  if (x.name !== "") size += 1 + sizeString(x.name);
  if (x.perm !== undefined) {
    const length = sizePermission(x.perm);
    size += 1 + sizeNumber(length) + length;
  }
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthRoleGrantPermissionRequest` bytes. */
export function writeAuthRoleGrantPermissionRequest(w: Writer, x: AuthRoleGrantPermissionRequest): void {
  if (x.name !== "") {
    w.number(10);
    w.string(x.name);
  }
  if (x.perm !== undefined) {
    w.number(18);
    w.number(sizePermission(x.perm));
    writePermission(w, x.perm);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthRoleGrantPermissionRequest(r: Reader): AuthRoleGrantPermissionRequest {
  let name = "";
  let perm: Permission | undefined;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        name = r.string();
        break;
      case 18: {
        const outer = r.enter();
        perm = readPermission(r);
        r.leave(outer);
        break;
      }
      default:
        r.skip(tag, 2);
    }
  }
  return {
    name,
    perm,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthRoleGrantPermissionRequest(x: AuthRoleGrantPermissionRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthRoleGrantPermissionRequest(x));
  writeAuthRoleGrantPermissionRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthRoleGrantPermissionRequest(bytes: Uint8Array): AuthRoleGrantPermissionRequest {
  return readAuthRoleGrantPermissionRequest(new Reader(bytes));
}

export type AuthRoleGrantPermissionResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthRoleGrantPermissionResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthRoleGrantPermissionResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthRoleGrantPermissionResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthRoleGrantPermissionResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthRoleGrantPermissionResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthRoleGrantPermissionResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

export type AuthRoleRevokePermissionRequest = {
  role: string;
  key: Uint8Array;
  rangeEnd: Uint8Array;
};

/** An AuthRoleRevokePermissionRequest with defaults for what `init` leaves out. */
export function newAuthRoleRevokePermissionRequest(init: Partial<AuthRoleRevokePermissionRequest> = {}): AuthRoleRevokePermissionRequest {
  return {
    role: init.role ?? "",
    key: init.key ?? EMPTY_BYTES,
    rangeEnd: init.rangeEnd ?? EMPTY_BYTES,
  };
}

/** Encoded length in bytes. */
export function sizeAuthRoleRevokePermissionRequest(x: AuthRoleRevokePermissionRequest): number {
  let size = 0;
  if (x.role !== "") size += 1 + sizeString(x.role);
  if (x.key.length !== 0) size += 1 + sizeNumber(x.key.length) + x.key.length;
  if (x.rangeEnd.length !== 0) size += 1 + sizeNumber(x.rangeEnd.length) + x.rangeEnd.length;
  return size;
}

/** Writes the fields; the writer's array must have space for `sizeAuthRoleRevokePermissionRequest` bytes. */
export function writeAuthRoleRevokePermissionRequest(w: Writer, x: AuthRoleRevokePermissionRequest): void {
  if (x.role !== "") {
    w.number(10);
    w.string(x.role);
  }
  if (x.key.length !== 0) {
    w.number(18);
    w.view(x.key);
  }
  if (x.rangeEnd.length !== 0) {
    w.number(26);
    w.view(x.rangeEnd);
  }
}

/**
 * Reads fields up to the reader's end. If a field appears twice, the last value wins.
 * @throws ProtoError.
 */
export function readAuthRoleRevokePermissionRequest(r: Reader): AuthRoleRevokePermissionRequest {
  let role = "";
  let key: Uint8Array = EMPTY_BYTES;
  let rangeEnd: Uint8Array = EMPTY_BYTES;
  for (let tag = r.tag(); tag !== 0; tag = r.tag()) {
    switch (tag) {
      case 10:
        role = r.string();
        break;
      case 18:
        key = r.view();
        break;
      case 26:
        rangeEnd = r.view();
        break;
      default:
        r.skip(tag, 3);
    }
  }
  return {
    role,
    key,
    rangeEnd,
  };
}

/** Encodes into a new array. Sizing and writing into a shared buffer is much cheaper. */
export function encodeAuthRoleRevokePermissionRequest(x: AuthRoleRevokePermissionRequest): Uint8Array {
  const bytes = new Uint8Array(sizeAuthRoleRevokePermissionRequest(x));
  writeAuthRoleRevokePermissionRequest(new Writer(bytes), x);
  return bytes;
}

/**
 * Reads a whole message; its byte fields share memory with `bytes`.
 * @throws ProtoError.
 */
export function decodeAuthRoleRevokePermissionRequest(bytes: Uint8Array): AuthRoleRevokePermissionRequest {
  return readAuthRoleRevokePermissionRequest(new Reader(bytes));
}

export type AuthRoleRevokePermissionResponse = {
  header: ResponseHeader | undefined;
};

export const newAuthRoleRevokePermissionResponse: typeof newAuthEnableResponse = newAuthEnableResponse;
export const sizeAuthRoleRevokePermissionResponse: typeof sizeAuthEnableResponse = sizeAuthEnableResponse;
export const writeAuthRoleRevokePermissionResponse: typeof writeAuthEnableResponse = writeAuthEnableResponse;
export const readAuthRoleRevokePermissionResponse: typeof readAuthEnableResponse = readAuthEnableResponse;
export const encodeAuthRoleRevokePermissionResponse: typeof encodeAuthEnableResponse = encodeAuthEnableResponse;
export const decodeAuthRoleRevokePermissionResponse: typeof decodeAuthEnableResponse = decodeAuthEnableResponse;

/** The methods of Auth. */
export const AuthService: {
  readonly authEnable: Method<AuthEnableRequest, AuthEnableResponse>;
  readonly authDisable: Method<AuthDisableRequest, AuthDisableResponse>;
  readonly authStatus: Method<AuthStatusRequest, AuthStatusResponse>;
  readonly authenticate: Method<AuthenticateRequest, AuthenticateResponse>;
  readonly userAdd: Method<AuthUserAddRequest, AuthUserAddResponse>;
  readonly userGet: Method<AuthUserGetRequest, AuthUserGetResponse>;
  readonly userList: Method<AuthUserListRequest, AuthUserListResponse>;
  readonly userDelete: Method<AuthUserDeleteRequest, AuthUserDeleteResponse>;
  readonly userChangePassword: Method<AuthUserChangePasswordRequest, AuthUserChangePasswordResponse>;
  readonly userGrantRole: Method<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>;
  readonly userRevokeRole: Method<AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse>;
  readonly roleAdd: Method<AuthRoleAddRequest, AuthRoleAddResponse>;
  readonly roleGet: Method<AuthRoleGetRequest, AuthRoleGetResponse>;
  readonly roleList: Method<AuthRoleListRequest, AuthRoleListResponse>;
  readonly roleDelete: Method<AuthRoleDeleteRequest, AuthRoleDeleteResponse>;
  readonly roleGrantPermission: Method<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>;
  readonly roleRevokePermission: Method<AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse>;
} = {
  authEnable: {
    path: "/etcdserverpb.Auth/AuthEnable",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthEnableRequest,
    sizeRequest: sizeAuthEnableRequest,
    writeRequest: writeAuthEnableRequest,
    decodeRequest: decodeAuthEnableRequest,
    encodeResponse: encodeAuthEnableResponse,
    sizeResponse: sizeAuthEnableResponse,
    writeResponse: writeAuthEnableResponse,
    decodeResponse: decodeAuthEnableResponse,
  },
  authDisable: {
    path: "/etcdserverpb.Auth/AuthDisable",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthDisableRequest,
    sizeRequest: sizeAuthDisableRequest,
    writeRequest: writeAuthDisableRequest,
    decodeRequest: decodeAuthDisableRequest,
    encodeResponse: encodeAuthDisableResponse,
    sizeResponse: sizeAuthDisableResponse,
    writeResponse: writeAuthDisableResponse,
    decodeResponse: decodeAuthDisableResponse,
  },
  authStatus: {
    path: "/etcdserverpb.Auth/AuthStatus",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthStatusRequest,
    sizeRequest: sizeAuthStatusRequest,
    writeRequest: writeAuthStatusRequest,
    decodeRequest: decodeAuthStatusRequest,
    encodeResponse: encodeAuthStatusResponse,
    sizeResponse: sizeAuthStatusResponse,
    writeResponse: writeAuthStatusResponse,
    decodeResponse: decodeAuthStatusResponse,
  },
  authenticate: {
    path: "/etcdserverpb.Auth/Authenticate",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthenticateRequest,
    sizeRequest: sizeAuthenticateRequest,
    writeRequest: writeAuthenticateRequest,
    decodeRequest: decodeAuthenticateRequest,
    encodeResponse: encodeAuthenticateResponse,
    sizeResponse: sizeAuthenticateResponse,
    writeResponse: writeAuthenticateResponse,
    decodeResponse: decodeAuthenticateResponse,
  },
  userAdd: {
    path: "/etcdserverpb.Auth/UserAdd",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthUserAddRequest,
    sizeRequest: sizeAuthUserAddRequest,
    writeRequest: writeAuthUserAddRequest,
    decodeRequest: decodeAuthUserAddRequest,
    encodeResponse: encodeAuthUserAddResponse,
    sizeResponse: sizeAuthUserAddResponse,
    writeResponse: writeAuthUserAddResponse,
    decodeResponse: decodeAuthUserAddResponse,
  },
  userGet: {
    path: "/etcdserverpb.Auth/UserGet",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthUserGetRequest,
    sizeRequest: sizeAuthUserGetRequest,
    writeRequest: writeAuthUserGetRequest,
    decodeRequest: decodeAuthUserGetRequest,
    encodeResponse: encodeAuthUserGetResponse,
    sizeResponse: sizeAuthUserGetResponse,
    writeResponse: writeAuthUserGetResponse,
    decodeResponse: decodeAuthUserGetResponse,
  },
  userList: {
    path: "/etcdserverpb.Auth/UserList",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthUserListRequest,
    sizeRequest: sizeAuthUserListRequest,
    writeRequest: writeAuthUserListRequest,
    decodeRequest: decodeAuthUserListRequest,
    encodeResponse: encodeAuthUserListResponse,
    sizeResponse: sizeAuthUserListResponse,
    writeResponse: writeAuthUserListResponse,
    decodeResponse: decodeAuthUserListResponse,
  },
  userDelete: {
    path: "/etcdserverpb.Auth/UserDelete",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthUserDeleteRequest,
    sizeRequest: sizeAuthUserDeleteRequest,
    writeRequest: writeAuthUserDeleteRequest,
    decodeRequest: decodeAuthUserDeleteRequest,
    encodeResponse: encodeAuthUserDeleteResponse,
    sizeResponse: sizeAuthUserDeleteResponse,
    writeResponse: writeAuthUserDeleteResponse,
    decodeResponse: decodeAuthUserDeleteResponse,
  },
  userChangePassword: {
    path: "/etcdserverpb.Auth/UserChangePassword",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthUserChangePasswordRequest,
    sizeRequest: sizeAuthUserChangePasswordRequest,
    writeRequest: writeAuthUserChangePasswordRequest,
    decodeRequest: decodeAuthUserChangePasswordRequest,
    encodeResponse: encodeAuthUserChangePasswordResponse,
    sizeResponse: sizeAuthUserChangePasswordResponse,
    writeResponse: writeAuthUserChangePasswordResponse,
    decodeResponse: decodeAuthUserChangePasswordResponse,
  },
  userGrantRole: {
    path: "/etcdserverpb.Auth/UserGrantRole",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthUserGrantRoleRequest,
    sizeRequest: sizeAuthUserGrantRoleRequest,
    writeRequest: writeAuthUserGrantRoleRequest,
    decodeRequest: decodeAuthUserGrantRoleRequest,
    encodeResponse: encodeAuthUserGrantRoleResponse,
    sizeResponse: sizeAuthUserGrantRoleResponse,
    writeResponse: writeAuthUserGrantRoleResponse,
    decodeResponse: decodeAuthUserGrantRoleResponse,
  },
  userRevokeRole: {
    path: "/etcdserverpb.Auth/UserRevokeRole",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthUserRevokeRoleRequest,
    sizeRequest: sizeAuthUserRevokeRoleRequest,
    writeRequest: writeAuthUserRevokeRoleRequest,
    decodeRequest: decodeAuthUserRevokeRoleRequest,
    encodeResponse: encodeAuthUserRevokeRoleResponse,
    sizeResponse: sizeAuthUserRevokeRoleResponse,
    writeResponse: writeAuthUserRevokeRoleResponse,
    decodeResponse: decodeAuthUserRevokeRoleResponse,
  },
  roleAdd: {
    path: "/etcdserverpb.Auth/RoleAdd",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthRoleAddRequest,
    sizeRequest: sizeAuthRoleAddRequest,
    writeRequest: writeAuthRoleAddRequest,
    decodeRequest: decodeAuthRoleAddRequest,
    encodeResponse: encodeAuthRoleAddResponse,
    sizeResponse: sizeAuthRoleAddResponse,
    writeResponse: writeAuthRoleAddResponse,
    decodeResponse: decodeAuthRoleAddResponse,
  },
  roleGet: {
    path: "/etcdserverpb.Auth/RoleGet",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthRoleGetRequest,
    sizeRequest: sizeAuthRoleGetRequest,
    writeRequest: writeAuthRoleGetRequest,
    decodeRequest: decodeAuthRoleGetRequest,
    encodeResponse: encodeAuthRoleGetResponse,
    sizeResponse: sizeAuthRoleGetResponse,
    writeResponse: writeAuthRoleGetResponse,
    decodeResponse: decodeAuthRoleGetResponse,
  },
  roleList: {
    path: "/etcdserverpb.Auth/RoleList",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthRoleListRequest,
    sizeRequest: sizeAuthRoleListRequest,
    writeRequest: writeAuthRoleListRequest,
    decodeRequest: decodeAuthRoleListRequest,
    encodeResponse: encodeAuthRoleListResponse,
    sizeResponse: sizeAuthRoleListResponse,
    writeResponse: writeAuthRoleListResponse,
    decodeResponse: decodeAuthRoleListResponse,
  },
  roleDelete: {
    path: "/etcdserverpb.Auth/RoleDelete",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthRoleDeleteRequest,
    sizeRequest: sizeAuthRoleDeleteRequest,
    writeRequest: writeAuthRoleDeleteRequest,
    decodeRequest: decodeAuthRoleDeleteRequest,
    encodeResponse: encodeAuthRoleDeleteResponse,
    sizeResponse: sizeAuthRoleDeleteResponse,
    writeResponse: writeAuthRoleDeleteResponse,
    decodeResponse: decodeAuthRoleDeleteResponse,
  },
  roleGrantPermission: {
    path: "/etcdserverpb.Auth/RoleGrantPermission",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthRoleGrantPermissionRequest,
    sizeRequest: sizeAuthRoleGrantPermissionRequest,
    writeRequest: writeAuthRoleGrantPermissionRequest,
    decodeRequest: decodeAuthRoleGrantPermissionRequest,
    encodeResponse: encodeAuthRoleGrantPermissionResponse,
    sizeResponse: sizeAuthRoleGrantPermissionResponse,
    writeResponse: writeAuthRoleGrantPermissionResponse,
    decodeResponse: decodeAuthRoleGrantPermissionResponse,
  },
  roleRevokePermission: {
    path: "/etcdserverpb.Auth/RoleRevokePermission",
    isClientStreaming: false,
    isServerStreaming: false,
    encodeRequest: encodeAuthRoleRevokePermissionRequest,
    sizeRequest: sizeAuthRoleRevokePermissionRequest,
    writeRequest: writeAuthRoleRevokePermissionRequest,
    decodeRequest: decodeAuthRoleRevokePermissionRequest,
    encodeResponse: encodeAuthRoleRevokePermissionResponse,
    sizeResponse: sizeAuthRoleRevokePermissionResponse,
    writeResponse: writeAuthRoleRevokePermissionResponse,
    decodeResponse: decodeAuthRoleRevokePermissionResponse,
  },
};
