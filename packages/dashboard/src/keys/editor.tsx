/** Edits an existing key. A concurrent change is shown as soon as it is known, and the draft stays. */
import { equalBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { useLayoutEffect, useState } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import { useAction } from "../ui/action.ts";
import { Button } from "../ui/button.tsx";
import { Confirm } from "../ui/dialog.tsx";
import { explain, Notice } from "../ui/states.tsx";
import { toast } from "../ui/toast.tsx";
import { describeSave, isUnknownOutcome, saveKey } from "./changes.ts";
import { ConfirmChange, type KeyProps } from "./confirm-change.tsx";
import { DiffView } from "./diff-view.tsx";
import { afterSave, type Draft, draftBytes, isChanged, type SetDraft } from "./drafts.ts";
import type { Key } from "./intervals.ts";
import { ValueInput } from "./value-input.tsx";

type DraftProps = { readonly draft: Draft; readonly onDraft: SetDraft };

export function Editor({ draft, onDraft, ...props }: KeyProps & DraftProps) {
  const { state } = props;
  const { save, isSaving, error, hasConflict } = useSave({ draft, onDraft, ...props });
  const [asking, ask] = useState<"replace" | "discard">();
  const value = draftBytes(draft);
  const close = (): void => void onDraft(undefined);
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (value === undefined || isSaving) return;
    if (hasConflict) return ask("replace");
    if (isChanged(draft)) return save(value);
    toast("Nothing was written: the value is unchanged", "ok");
    close();
  };
  const replace = state.entry === undefined ? "Create it again" : "Replace their version";
  return (
    <>
      <form class="stack" onSubmit={onSubmit}>
        {hasConflict && <Conflict path={props.path} seen={draft.seen!} current={state.entry} />}
        <ValueInput draft={draft} onDraft={onDraft} hasFocus isBusy={isSaving} />
        {error !== undefined && <Notice tone="danger">{explain(error)} Your draft is kept.</Notice>}
        <div class="row">
          <Button type="submit" kind="primary" busy={isSaving} disabled={value === undefined}>
            {hasConflict ? `${replace}\u2026` : "Save"}
          </Button>
          <Button onClick={() => (isChanged(draft) ? ask("discard") : close())}>Cancel</Button>
          {state.entry?.lease !== undefined && <span class="muted small">The key keeps its lease.</span>}
        </div>
      </form>
      {asking === "replace" && (
        <ConfirmChange
          {...props}
          title={`${replace}?`}
          action="Save my version"
          value={value!}
          oldLease={draft.seen!.lease}
          isEdit
          onDone={(saved) => onDraft((now) => afterSave(now, saved!))}
          onClose={() => ask(undefined)}
        />
      )}
      {asking === "discard" && <ConfirmDiscard draft={draft} onDraft={onDraft} onClose={() => ask(undefined)} />}
    </>
  );
}

/** Saves the draft. The user may type more before the response arrives, so the result updates the latest draft. */
function useSave({ path, state, onState, draft, onDraft }: KeyProps & DraftProps) {
  const { client } = useSession();
  const action = useAction();
  const [refused, setRefused] = useState<Entry>();
  const { entry } = state;
  const { sent } = draft;
  const seen = draft.seen!;
  const has = (value: Uint8Array | undefined): boolean => !!entry && !!value && equalBytes(entry.value, value);
  // The polled state may be older than the version that the user is editing. Normally the poll is just stale, and is
  // ignored. But if a save has been refused, trust the poll, because the cluster may have been restored from a backup
  // with an older revision.
  const isCurrent = state.revision >= seen.modRevision || refused === seen;
  const isOutdated = isCurrent && !(entry?.modRevision === seen.modRevision && has(seen.value));
  const isApplied = isOutdated && has(sent);
  useLayoutEffect(() => {
    if (!isApplied || action.isRunning) return;
    toast(`The key has your value since revision ${entry!.modRevision}`, "ok");
    onDraft((now) => afterSave(now, entry!));
  }, [isApplied, action.isRunning]);
  const setSent = (value: Uint8Array | undefined): void => void onDraft((now) => now && { ...now, sent: value });
  const save = (value: Uint8Array): void =>
    action.run(async () => {
      setSent(value);
      const outcome = await saveKey(client, path, seen, value).catch((error: unknown) => {
        if (!isUnknownOutcome(error)) setSent(sent);
        throw error;
      });
      onState(outcome.state);
      if (outcome.isDone) {
        toast(describeSave(outcome), "ok");
        onDraft((now) => afterSave(now, outcome.state.entry!));
      } else {
        setSent(sent);
        setRefused(seen);
      }
    });
  return {
    save,
    isSaving: action.isRunning,
    error: sent === undefined && isUnknownOutcome(action.error) ? undefined : action.error,
    hasConflict: isOutdated && !isApplied && !has(draftBytes(draft)),
  };
}

/** The draft of a key that cannot be read now. The user can still copy it, or discard it. */
export function StrandedDraft({ draft, onDraft }: DraftProps) {
  const [isAsking, setAsking] = useState(false);
  return (
    <div class="stack">
      <Notice tone="accent">Your draft is kept. You can save it when the key can be read again.</Notice>
      <ValueInput draft={draft} onDraft={onDraft} isBusy={false} />
      <div class="row">
        <Button onClick={() => setAsking(true)}>Discard</Button>
      </div>
      {isAsking && <ConfirmDiscard draft={draft} onDraft={onDraft} onClose={() => setAsking(false)} />}
    </div>
  );
}

function ConfirmDiscard({ draft, onDraft, onClose }: DraftProps & { readonly onClose: () => void }) {
  return (
    <Confirm danger title="Discard your draft?" action="Discard" run={async () => onDraft(undefined)} onClose={onClose}>
      <p>
        What you have typed is lost.{" "}
        {draft.sent === undefined ? "The key is not changed." : "Your last attempt to save it may still be applied."}
      </p>
    </Confirm>
  );
}

type ConflictProps = { readonly path: Key; readonly seen: Entry; readonly current: Entry | undefined };

function Conflict({ path, seen, current }: ConflictProps) {
  const what = current === undefined && seen.lease !== undefined ? "This key has expired or was deleted" : undefined;
  const title = what ?? `Somebody has ${current ? "changed" : "deleted"} this key`;
  return (
    <div class="stack keys-tight">
      <Notice tone="warn" title={`${title} since you started to edit it`}>
        {current && `This is their change from revision ${seen.modRevision} to ${current.modRevision}. `}
        {current && current.lease !== seen.lease && "They have changed its lease. "}
        Your draft is kept below.
      </Notice>
      {current && <DiffView path={path} label="Their change" before={seen.value} after={current.value} />}
    </div>
  );
}
