/** Confirms the deletion or replacement of a key. The write succeeds only if the key is still at the version shown. */
import { EMPTY_BYTES, formatBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { useState } from "preact/hooks";
import { useLoad } from "../frame/hooks.ts";
import { useSession } from "../frame/session.ts";
import { Confirm } from "../ui/dialog.tsx";
import { toast } from "../ui/toast.tsx";
import { deleteKey, describeSave, type KeyState } from "./changes.ts";
import { DiffView } from "./diff-view.tsx";
import type { Key } from "./intervals.ts";
import { KeyText } from "./key-text.tsx";
import { describeLease, restoreKey } from "./restore.ts";

/** The props of the components in a key's panel. `onState` receives the key's state after an attempted write. */
export type KeyProps = { readonly path: Key; readonly state: KeyState; readonly onState: (state: KeyState) => void };

type ChangeProps = KeyProps & {
  readonly title: string;
  readonly action: string;
  /** Without a value, the key is deleted. */
  readonly value?: Uint8Array;
  /** The lease that the key had with this value. */
  readonly oldLease?: bigint | undefined;
  /** The value is an edit, so `oldLease` matters only if the key is created again. */
  readonly isEdit?: boolean;
  readonly onDone?: (entry: Entry | undefined) => void;
  readonly onClose: () => void;
};

export function ConfirmChange(props: ChangeProps) {
  const { path, state, onState, title, action, value, isEdit, onDone, onClose } = props;
  const { client } = useSession();
  const [seen, setSeen] = useState(state.entry);
  const oldLease = isEdit && seen ? seen.lease : props.oldLease;
  const { value: leaseNote = oldLease === undefined ? "" : "The key gets a lease." } = useLoad(
    (signal) => describeLease(client, path, seen, oldLease, signal),
    [seen],
  );
  const run = async (): Promise<void> => {
    const outcome = await (value === undefined
      ? deleteKey(client, path, seen)
      : restoreKey(client, path, seen, { value, oldLease }));
    onState(outcome.state);
    if (!outcome.isDone) {
      setSeen(outcome.state.entry);
      throw new Error("Nothing was written, because somebody else has just changed the key. Check it again above.");
    }
    if (value !== undefined) toast(describeSave(outcome), "ok");
    else toast(outcome.isWritten ? "Deleted" : "The key was deleted already", "ok");
    onDone?.(outcome.state.entry);
  };
  return (
    <Confirm title={title} action={action} danger={seen !== undefined} run={run} onClose={onClose}>
      {seen === undefined ? (
        <p>
          This creates <KeyText path={path} /> again.
        </p>
      ) : (
        <p>
          This {value === undefined ? "deletes" : "replaces the value of"} <KeyText path={path} />, as written at
          revision {seen.modRevision} ({formatBytes(seen.value.length)}). The old value stays readable until the next
          compaction.
        </p>
      )}
      {value !== undefined && <p>{leaseNote}</p>}
      <DiffView path={path} label="The change" before={seen?.value ?? EMPTY_BYTES} after={value ?? EMPTY_BYTES} />
    </Confirm>
  );
}
