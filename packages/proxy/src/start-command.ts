/** Parses the subcommand `start` and the DNS discovery flags, which the gateway and the gRPC proxy share. */

import {
  type Command,
  type EarlyExit,
  type Flag,
  type FlagValues,
  flag,
  type ParsedFlags,
  readCommand,
  readGroup,
  refuse,
  unknownCommand,
} from "@quorate/flags";
import type { LogLevel } from "@quorate/telemetry";

export type StartCommand<R> = EarlyExit | { readonly kind: "start"; readonly request: R; readonly logLevel?: LogLevel };

/** Reads the arguments after `gateway` or `grpc-proxy`. Flags may come before or after `start`. */
export function readStart(group: Command, start: Command, argv: readonly string[]): ParsedFlags | EarlyExit {
  const line = readCommand(start, argv);
  if (line.kind !== "flags") return argv[0] === "start" ? line : readGroup(group, argv);
  const [first, unexpected] = line.args;
  if (first !== "start") return readGroup(group, argv);
  return unexpected === undefined ? line : refuse(unknownCommand(start, unexpected));
}

export const DISCOVERY_FLAGS: readonly Flag[] = [
  flag("string", "discovery-srv", "", "DNS domain whose SRV records list the members"),
  flag("string", "discovery-srv-name", "", "suffix of the SRV service name"),
  flag("bool", "insecure-discovery", "false", "accept discovered members that do not use TLS, or are unreachable"),
];

export type Discovery = {
  readonly domain: string;
  /** The suffix of the SRV service name; "" for none. */
  readonly serviceName: string;
  readonly isInsecure: boolean;
  /** The CA file for checking discovered members. If it is undefined, their certificates are not verified. */
  readonly trustedCaFile: string | undefined;
};

/** Reads the discovery flags, or returns undefined without --discovery-srv. `caFlag` is the flag for the CA file. */
export function readDiscovery(flags: FlagValues, caFlag: string): Discovery | undefined {
  const domain = flags.text("discovery-srv");
  if (domain === "") return undefined;
  return {
    domain,
    serviceName: flags.text("discovery-srv-name"),
    isInsecure: flags.isOn("insecure-discovery"),
    trustedCaFile: flags.text(caFlag) || undefined,
  };
}
