/** Creates a key. It never replaces one that exists. */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { navigate, navigateLater } from "../frame/router.ts";
import { useSession } from "../frame/session.ts";
import { useAction } from "../ui/action.ts";
import { Button } from "../ui/button.tsx";
import { Card, Field } from "../ui/layout.tsx";
import { explain, Notice } from "../ui/states.tsx";
import { toast } from "../ui/toast.tsx";
import { createExpiringKey, saveKey } from "./changes.ts";
import { type Draft, draftBytes, NEW_KEY, useDraft } from "./drafts.ts";
import { covers, folderOf, type Key, only } from "./intervals.ts";
import { browseParams, parseKey, textOf } from "./links.ts";
import { noteWrite, useRights } from "./live.ts";
import { KeyLink } from "./path.tsx";
import { ValueInput } from "./value-input.tsx";

/** `name` is the start of the key, unless an earlier draft continues. */
export function NewKey({ name }: { readonly name: Key }) {
  const { client } = useSession();
  const [kept, onDraft] = useDraft(NEW_KEY);
  const action = useAction();
  const [existing, setExisting] = useState<Key>();
  const draft = kept ?? { seen: undefined, format: "text", text: "", name: textOf(name) };
  const key = parseKey(draft.name ?? "");
  const value = draftBytes(draft);
  const mayWrite = covers(useRights().writable, only(key));
  const leave = (kind: "key" | "folder", path: Key, go = navigate): void => {
    onDraft(undefined);
    go("keys", browseParams(kind, path));
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (value === undefined || !mayWrite) return;
    const go = navigateLater();
    action.run(async () => {
      const { isDone } = await (draft.ttl
        ? createExpiringKey(client, key, value, Number(draft.ttl))
        : saveKey(client, key, undefined, value));
      noteWrite();
      if (!isDone) return setExisting(key);
      toast("Created", "ok");
      leave("key", key, go);
    });
  };
  return (
    <Card title="New key">
      <form class="stack" onSubmit={onSubmit}>
        <NameFields draft={draft} onDraft={onDraft} isDenied={key !== "" && !mayWrite} />
        <ValueInput draft={draft} onDraft={onDraft} isBusy={action.isRunning} />
        {existing === key && (
          <Notice tone="warn" title="This key exists already">
            It was not changed. Choose another name, or open <KeyLink path={key} />; your draft is kept.
          </Notice>
        )}
        {action.error !== undefined && <Notice tone="danger">{explain(action.error)} Your draft is kept.</Notice>}
        <div class="row">
          <Button type="submit" kind="primary" busy={action.isRunning} disabled={value === undefined || !mayWrite}>
            Create
          </Button>
          <Button onClick={() => leave("folder", folderOf(name))}>Discard</Button>
        </div>
      </form>
    </Card>
  );
}

type NameFieldsProps = { readonly draft: Draft; readonly onDraft: (draft: Draft) => void; readonly isDenied: boolean };

function NameFields({ draft, onDraft, isDenied }: NameFieldsProps) {
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => input.current?.focus(), []);
  return (
    <div class="keys-fields">
      <Field
        label="Key"
        hint={"A slash makes a folder. Write any byte as \\xNN, and a backslash as \\\\."}
        error={isDenied ? "You may not write this key." : undefined}
      >
        <input
          ref={input}
          class="mono"
          required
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
          placeholder="Never"
          value={draft.ttl ?? ""}
          onInput={({ currentTarget }) => onDraft({ ...draft, ttl: currentTarget.value })}
        />
      </Field>
    </div>
  );
}
