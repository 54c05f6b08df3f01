/** Runs a one-shot command in this process, and handles its help, errors, progress output and exit code. */
import { messageOf } from "@quorate/base";
import { denialAdvice } from "@quorate/files";
import { type EarlyExit, errorText, refuse } from "@quorate/flags";
import { Progress } from "@quorate/telemetry";

/** `run` gets the arguments after the command's name. If it throws, the process exits with `failureCode`. */
export async function runCommand(
  run: (argv: readonly string[], progress: Progress) => Promise<EarlyExit | undefined>,
  failureCode = 1,
): Promise<void> {
  const { stdout, stderr } = process;
  const progress = new Progress({ isTerminal: stderr.isTTY, write: (text) => void stderr.write(text) });
  const result = await run(process.argv.slice(3), progress).catch((error: unknown) => refuse(describe(error)));
  if (result?.kind === "print") stdout.write(result.text);
  if (result?.kind === "refuse") {
    stderr.write(errorText(result.problem));
    process.exitCode = result.exitCode ?? failureCode;
  }
}

function describe(error: unknown): string {
  const message = messageOf(error);
  return message.includes("uv_cwd")
    ? "the working directory has been deleted: leave it, or give absolute paths"
    : message + denialAdvice(error);
}
