/** What `quorate grpc-proxy ...` asks for, with etcd's flags. */

import { FlagReader, type ProxyTlsHost, readWords, type Words } from "@quorate/flags";
import type { FrontCommand } from "../node-front-program.ts";
import { PROXY_HELP, START_FLAGS, START_HELP, UNSUPPORTED } from "./help.ts";
import { type ProxyRequest, readRequest } from "./request.ts";

export type ProxyCommand = FrontCommand<ProxyRequest>;

/** @param argv the words behind `grpc-proxy` */
export function readProxyCommand(argv: readonly string[], host: ProxyTlsHost): ProxyCommand {
  const [first = "--help"] = argv;
  const words = readWords(argv, START_FLAGS);
  if (first === "start" || (words.kind === "words" && words.files[0] === "start")) return readStart(words, host);
  if (first === "--help" || first === "-h" || first === "help") return { kind: "print", text: PROXY_HELP };
  const what = first.startsWith("-") ? `unknown flag: ${first}` : `unknown command "${first}" for "quorate grpc-proxy"`;
  return refuse(`${what}\nRun 'quorate grpc-proxy --help' for usage.`);
}

function readStart(words: Words, host: ProxyTlsHost): ProxyCommand {
  if (words.kind === "help") return { kind: "print", text: START_HELP };
  if (words.kind === "problem") return refuse(`${words.problem}\nRun 'quorate grpc-proxy start --help' for usage.`);
  const [, unexpected] = words.files;
  if (unexpected !== undefined) return refuse(`unknown command "${unexpected}" for "quorate grpc-proxy start"`);
  const flags = new FlagReader(words.flags);
  const unsupported = UNSUPPORTED.find(({ name, kind }) =>
    kind === "bool" ? flags.isOn(name) : flags.text(name) !== "",
  );
  if (unsupported !== undefined) return refuse(`--${unsupported.name} is not supported: start without it`);
  const request = readRequest(flags, host);
  if ("problem" in request) return refuse(request.problem);
  return { kind: "start", request: request.value, logLevel: flags.isOn("debug") ? "debug" : "info" };
}

function refuse(problem: string): ProxyCommand {
  return { kind: "refuse", problem };
}
