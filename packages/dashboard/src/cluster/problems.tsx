/** The problems that `quorate status` would report, each with its advice. */

import type { Problem } from "@quorate/diagnosis";
import { shellWord } from "@quorate/flags";
import { CopyButton } from "../ui/button.tsx";
import { escapeText } from "../ui/bytes.ts";
import { Notice } from "../ui/states.tsx";
import { Prose } from "../ui/text.tsx";

export function Problems({ problems }: { readonly problems: readonly Problem[] }) {
  return (
    <>
      {problems.map(({ severity, summary, advice, largestUser }) => (
        <Notice tone={severity === "error" ? "danger" : "warn"} title={escapeText(summary)}>
          <ul class="cluster-advice">
            {(largestUser === undefined ? advice : [largestUser, ...advice]).map(({ text, command, flags }) => (
              <li key={text}>
                <Prose text={text} />
                <Command words={command === undefined ? flags : ["quorate", ...command]} />
              </li>
            ))}
          </ul>
        </Notice>
      ))}
    </>
  );
}

function Command({ words }: { readonly words: readonly string[] | undefined }) {
  if (words === undefined) return <>.</>;
  const line = words.map(shellWord).join(" ");
  return (
    <>
      : <code>{escapeText(line)}</code>
      <CopyButton text={line} label="Copy the command" />
    </>
  );
}
