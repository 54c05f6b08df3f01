/** Creates a key. It never replaces one that exists. */
import { equalBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { navigate, navigateLater } from "../frame/router.ts";
import { useSession } from "../frame/session.ts";
import { useAction } from "../ui/action.ts";
import { Button } from "../ui/button.tsx";
import { formatSeconds } from "../ui/format.ts";
import { Card, Field } from "../ui/layout.tsx";
import { explain, Notice } from "../ui/states.tsx";
import { toast } from "../ui/toast.tsx";
import { createExpiringKey, describeSave, type Outcome, saveKey } from "./changes.ts";
import { type Draft, draftBytes, NEW_KEY, useDraft } from "./drafts.ts";
import { covers, folderOf, type Key, only } from "./intervals.ts";
import { browseParams, parseKey, textOf } from "./links.ts";
import { noteWrite, useRights } from "./live.ts";
import { KeyLink } from "./path.tsx";
import { separator } from "./separator.ts";
import { ValueInput } from "./value-input.tsx";

/** `name` prefills the key's name, unless an unsaved draft of a new key exists. */
export function NewKey({ name }: { readonly name: Key }) {
  const { client } = useSession();
  const [kept, onDraft] = useDraft(NEW_KEY);
  const action = useAction();
  const [existing, setExisting] = useState<{ readonly key: Key; readonly entry: Entry | undefined }>();
  const draft = kept ?? { seen: undefined, format: "text", text: "", name: textOf(name), suggested: textOf(name) };
  const key = parseKey(draft.name ?? "");
  const value = draftBytes(draft);
  const mayWrite = covers(useRights().writable, only(key));
  const discard = (): void => {
    onDraft(undefined);
    navigate("keys", browseParams("folder", folderOf(name, separator.value)));
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (value === undefined || !mayWrite) return;
    const go = navigateLater();
    action.run(async () => {
      const outcome = await (draft.ttl
        ? createExpiringKey(client, key, value, Number(draft.ttl))
        : saveKey(client, key, undefined, value));
      noteWrite();
      if (!outcome.isDone) return setExisting({ key, entry: outcome.state.entry });
      toast(describeCreation(outcome), "ok");
      // Clear the draft only if it is still the saved one. The user may have begun another key in the meantime.
      const rest = onDraft((now) => (now?.name === draft.name && now?.text === draft.text ? undefined : now));
      if (rest === undefined) go("keys", browseParams("key", key));
    });
  };
  return (
    <Card title="New key">
      <form class="stack" onSubmit={onSubmit}>
        <NameFields draft={draft} onDraft={onDraft} isDenied={key !== "" && !mayWrite} isBusy={action.isRunning} />
        <ValueInput draft={draft} onDraft={onDraft} isBusy={action.isRunning} />
        {existing?.key === key && (
          <Notice tone="warn" title="This key exists already">
            {existing.entry && value && equalBytes(existing.entry.value, value) && "It has this value. "}
            It was not changed. Choose another name, or open <KeyLink path={key} />; your draft is kept.
          </Notice>
        )}
        {action.error !== undefined && <Notice tone="danger">{explain(action.error)} Your draft is kept.</Notice>}
        <div class="row">
          <Button type="submit" kind="primary" busy={action.isRunning} disabled={value === undefined || !mayWrite}>
            Create
          </Button>
          <Button onClick={discard}>Discard</Button>
        </div>
      </form>
    </Card>
  );
}

function describeCreation(outcome: Outcome & { readonly ttl?: number }): string {
  if (!outcome.isWritten) return describeSave(outcome);
  return outcome.ttl === undefined ? "Created" : `Created; it expires in ${formatSeconds(outcome.ttl)}`;
}

type NameFieldsProps = {
  readonly draft: Draft;
  readonly onDraft: (draft: Draft) => void;
  readonly isDenied: boolean;
  readonly isBusy: boolean;
};

function NameFields({ draft, onDraft, isDenied, isBusy }: NameFieldsProps) {
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => input.current?.focus(), []);
  return (
    <div class="keys-fields">
      <Field
        label="Key"
        hint={"The separator makes a folder. Write any byte as \\xNN, and a backslash as \\\\."}
        error={isDenied ? "You may not write this key." : undefined}
      >
        <input
          ref={input}
          class="mono"
          required
          readOnly={isBusy}
          autocapitalize="off"
          spellcheck={false}
          value={draft.name}
          onInput={({ currentTarget }) => onDraft({ ...draft, name: currentTarget.value })}
        />
      </Field>
      <Field label="Expires after" hint="Seconds, through a new lease">
        <input
          type="number"
          min={1}
          readOnly={isBusy}
          placeholder="Never"
          value={draft.ttl ?? ""}
          onInput={({ currentTarget }) => onDraft({ ...draft, ttl: currentTarget.value })}
        />
      </Field>
    </div>
  );
}
