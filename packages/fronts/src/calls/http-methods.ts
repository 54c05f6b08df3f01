/** What is served by plain HTTP: the methods behind their gates, who counts their calls, and who finds out who calls. */
import type { Identities, ServedMethod } from "@quorate/api";
import type { MethodObserver } from "@quorate/grpc";
import type { AuthStore } from "@quorate/machine";

export type HttpMethods = {
  /** By its path in gRPC. */
  find(path: string): ServedMethod | undefined;
  observerOf?(path: string): MethodObserver | undefined;
  readonly identities: Pick<Identities, "areAsked" | "confirm" | "identify">;
  /** Users and roles as they are now. */
  readonly authStore: AuthStore;
};
