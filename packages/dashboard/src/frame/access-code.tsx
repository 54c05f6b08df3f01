/** Asks for the access code of `quorate ui`. */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAction } from "../ui/action.ts";
import { Button } from "../ui/button.tsx";
import { Field } from "../ui/layout.tsx";
import { explain, Notice } from "../ui/states.tsx";
import { loadSettings, resume } from "./access.ts";
import { setAccessCode } from "./connection.ts";

export function AccessCodePage() {
  const [code, setCode] = useState("");
  const { isRunning, error, run } = useAction();
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => input.current?.focus(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    run(() => enter(code.trim()));
  };
  return (
    <form class="card login stack" onSubmit={submit}>
      <div>
        <h1>Enter the access code</h1>
        <p class="muted">
          <code>quorate ui</code> has printed it in its terminal. It keeps other users and pages from acting as you.
        </p>
      </div>
      <Field label="Access code">
        <input
          ref={input}
          required
          type="password"
          autocomplete="one-time-code"
          value={code}
          onInput={({ currentTarget }) => setCode(currentTarget.value)}
        />
      </Field>
      {error !== undefined && <Notice tone="danger">{explain(error)}</Notice>}
      <Button type="submit" kind="primary" busy={isRunning}>
        Open the dashboard
      </Button>
    </form>
  );
}

async function enter(code: string): Promise<void> {
  // The code is sent in a header, so reject input with characters that a header may not allow.
  setAccessCode(/^\w+$/.test(code) ? code : undefined);
  if ((await loadSettings()).needsCode)
    throw new Error("This is not the code. Each start of quorate ui has a new one.");
  await resume();
}
