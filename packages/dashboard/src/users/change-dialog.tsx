/** The confirmation dialog and the form fields that the dialogs of the Users view share. */
import type { Auth } from "@quorate/client";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import { Confirm } from "../ui/dialog.tsx";
import { Field } from "../ui/layout.tsx";
import { Notice } from "../ui/states.tsx";
import { toast } from "../ui/toast.tsx";
import type { Accounts } from "./accounts.ts";

/** The props of every dialog of the Users view. `onChanged` reloads the users and roles. */
export type DialogProps = { readonly accounts: Accounts; readonly onChanged: () => void; readonly onClose: () => void };

/** Opens a dialog. */
export type Open = (dialog: (props: DialogProps) => ComponentChildren) => void;

type ChangeProps = DialogProps & {
  readonly title: string;
  readonly action: string;
  /** The message that is shown when the change has succeeded. */
  readonly done: string;
  readonly danger?: boolean;
  readonly isValid?: boolean;
  /** A warning that the change can lock the user out. If it is set, the user must tick a box to continue. */
  readonly lockOut?: string | undefined;
  readonly change: (auth: Auth) => Promise<unknown>;
  /** If set, this is called instead of `onChanged` on success. It is for changes that end the login session. */
  readonly afterwards?: (() => unknown) | undefined;
  readonly children?: ComponentChildren;
};

export function ChangeDialog({
  isValid = true,
  lockOut,
  change,
  afterwards,
  onChanged,
  done,
  children,
  ...props
}: ChangeProps) {
  const { auth } = useSession().client;
  const [isAccepted, setAccepted] = useState(false);
  const run = async (): Promise<void> => {
    try {
      await change(auth);
    } catch (error) {
      // Reload even after an error: the list may be out of date, or the change may have been applied anyway.
      onChanged();
      throw error;
    }
    toast(done, "ok");
    (afterwards ?? onChanged)();
  };
  return (
    <Confirm {...props} isForm disabled={!isValid || (lockOut !== undefined && !isAccepted)} run={run}>
      {children}
      {lockOut !== undefined && (
        <>
          <Notice tone="warn" title="This can lock you out">
            {lockOut}
          </Notice>
          <Check label="I understand" isChecked={isAccepted} onChange={setAccepted} />
        </>
      )}
    </Confirm>
  );
}

export function Check(props: {
  readonly label: string;
  readonly isChecked: boolean;
  readonly onChange: (isChecked: boolean) => void;
}) {
  return (
    <label class="row users-check">
      <input
        type="checkbox"
        checked={props.isChecked}
        onChange={({ currentTarget }) => props.onChange(currentTarget.checked)}
      />
      {props.label}
    </label>
  );
}

/** Returns the input field for the name of a new user or role, with its current value and validity. */
export function useNewName(taken: readonly { readonly name: string }[]) {
  const [name, setName] = useState("");
  const isTaken = taken.some((other) => other.name === name);
  const error = isTaken
    ? "This name exists already."
    : name !== name.trim()
      ? "Remove the space at the start or the end."
      : undefined;
  const field = (
    <Field label="Name" error={error}>
      <input
        autocapitalize="none"
        autocomplete="off"
        spellcheck={false}
        value={name}
        onInput={({ currentTarget }) => setName(currentTarget.value)}
      />
    </Field>
  );
  return { name, isValid: name !== "" && error === undefined, field };
}

/** bcrypt cannot hash a longer password. */
const MAX_PASSWORD_BYTES = 72;

/** Returns the two fields in which a new password is typed and repeated, with its value and validity. */
export function useNewPassword(hint?: string) {
  const [password, setPassword] = useState("");
  const [again, setAgain] = useState("");
  const isLong = new TextEncoder().encode(password).length > MAX_PASSWORD_BYTES;
  const input = (value: string, set: (value: string) => void) => (
    <input
      type="password"
      autocomplete="new-password"
      value={value}
      onInput={({ currentTarget }) => set(currentTarget.value)}
    />
  );
  const fields = (
    <>
      <Field
        label="New password"
        hint={hint}
        error={isLong ? `A password has at most ${MAX_PASSWORD_BYTES} bytes.` : undefined}
      >
        {input(password, setPassword)}
      </Field>
      <Field label="Repeat the password" error={password.startsWith(again) ? undefined : "The passwords differ."}>
        {input(again, setAgain)}
      </Field>
    </>
  );
  return { password, isValid: password !== "" && password === again && !isLong, fields };
}
