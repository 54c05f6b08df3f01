/** Edits an existing key. A concurrent change is shown as soon as it is known, and the draft stays. */
import { equalBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { useState } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import { useAction } from "../ui/action.ts";
import { Button } from "../ui/button.tsx";
import { Confirm } from "../ui/dialog.tsx";
import { explain, Notice } from "../ui/states.tsx";
import { toast } from "../ui/toast.tsx";
import { saveKey } from "./changes.ts";
import { ConfirmChange, type KeyProps } from "./confirm-change.tsx";
import { DiffView } from "./diff-view.tsx";
import { type Draft, draftBytes, isChanged } from "./drafts.ts";
import { ValueInput } from "./value-input.tsx";

type EditorProps = KeyProps & { readonly draft: Draft; readonly onDraft: (draft: Draft | undefined) => void };

export function Editor({ draft, onDraft, ...props }: EditorProps) {
  const { path, state, onState } = props;
  const { client } = useSession();
  const action = useAction();
  const [asking, ask] = useState<"replace" | "discard">();
  const value = draftBytes(draft);
  const seen = draft.seen!;
  const isOutdated = state.revision >= seen.modRevision && state.entry?.modRevision !== seen.modRevision;
  // The user's own write can be seen before its response, or after an unknown outcome.
  const hasConflict = isOutdated && !(state.entry && value && equalBytes(state.entry.value, value));
  const close = (): void => onDraft(undefined);
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (value === undefined) return;
    if (hasConflict) return ask("replace");
    if (!isChanged(draft)) return close();
    action.run(async () => {
      const outcome = await saveKey(client, path, seen, value);
      onState(outcome.state);
      if (!outcome.isDone) return;
      toast(`Saved at revision ${outcome.state.entry?.modRevision}`, "ok");
      close();
    });
  };
  const replace = state.entry === undefined ? "Create it again" : "Replace their version";
  return (
    <>
      <form class="stack" onSubmit={onSubmit}>
        {hasConflict && <Conflict seen={seen} current={state.entry} />}
        <ValueInput draft={draft} onDraft={onDraft} hasFocus isBusy={action.isRunning} />
        {action.error !== undefined && <Notice tone="danger">{explain(action.error)} Your draft is kept.</Notice>}
        <div class="row">
          <Button type="submit" kind="primary" busy={action.isRunning} disabled={value === undefined}>
            {hasConflict ? `${replace}\u2026` : "Save"}
          </Button>
          <Button onClick={() => (isChanged(draft) ? ask("discard") : close())}>Cancel</Button>
          {seen.lease !== undefined && <span class="muted small">The key keeps its lease.</span>}
        </div>
      </form>
      {asking === "replace" && (
        <ConfirmChange
          {...props}
          title={`${replace}?`}
          action="Save my version"
          value={value!}
          onDone={close}
          onClose={() => ask(undefined)}
        />
      )}
      {asking === "discard" && (
        <Confirm
          danger
          title="Discard your draft?"
          action="Discard"
          run={async () => close()}
          onClose={() => ask(undefined)}
        >
          <p>What you have typed is lost. The key is not changed.</p>
        </Confirm>
      )}
    </>
  );
}

function Conflict({ seen, current }: { readonly seen: Entry; readonly current: Entry | undefined }) {
  return (
    <div class="stack keys-tight">
      <Notice
        tone="warn"
        title={`Somebody has ${current ? "changed" : "deleted"} this key since you started to edit it`}
      >
        {current && `This is their change from revision ${seen.modRevision} to ${current.modRevision}. `}
        Your draft is kept below.
      </Notice>
      {current && <DiffView label="Their change" before={seen.value} after={current.value} />}
    </div>
  );
}
