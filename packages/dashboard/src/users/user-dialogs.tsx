/** The dialogs that change users, and that enable and disable auth. */
import type { Auth } from "@quorate/client";
import { useState } from "preact/hooks";
import { logOut, resume } from "../frame/access.ts";
import { useSession } from "../frame/session.ts";
import { escapeText } from "../ui/bytes.ts";
import { Field } from "../ui/layout.tsx";
import { Name } from "../ui/text.tsx";
import { type Account, isSelf, ROOT } from "./accounts.ts";
import { ChangeDialog, Check, type DialogProps, useNewName, useNewPassword } from "./change-dialog.tsx";

type UserProps = DialogProps & { readonly user: Account };

const ANOTHER_ROOT = "Only another user with the root role can undo it.";

export function AddUser(props: DialogProps) {
  const { name, isValid, field } = useNewName(props.accounts.users);
  const secret = useNewPassword();
  const [hasNone, setNone] = useState(false);
  const change = (auth: Auth) => auth.users.add(name, hasNone ? null : secret.password);
  return (
    <ChangeDialog
      {...props}
      title="Add a user"
      action="Add user"
      done="Added the user"
      isValid={isValid && (hasNone || secret.isValid)}
      change={change}
    >
      {field}
      {!hasNone && secret.fields}
      <Check
        label="No password, ever: only a client certificate with this name"
        isChecked={hasNone}
        onChange={setNone}
      />
    </ChangeDialog>
  );
}

export function ChangePassword({ user, ...props }: UserProps) {
  const { password, isValid, fields } = useNewPassword();
  const self = isSelf(props.accounts, user, useSession().user?.name);
  const change = (auth: Auth) => auth.users.changePassword(user.name, password);
  return (
    <ChangeDialog
      {...props}
      title="Change the password"
      action="Change password"
      done="Changed the password"
      isValid={isValid}
      change={change}
    >
      <p>
        Every client that logs in as <Name value={user.name} /> then needs the new password
        {self === "yes" && ", and so do you"}.
      </p>
      {fields}
    </ChangeDialog>
  );
}

export function DeleteUser({ user, ...props }: UserProps) {
  const loss = useLoss(props, user, "You are logged out, and cannot log in again.");
  const change = (auth: Auth) => auth.users.delete(user.name);
  return (
    <ChangeDialog
      {...props}
      {...loss}
      danger
      title="Delete this user?"
      action="Delete user"
      done="Deleted the user"
      change={change}
    >
      <p>
        Clients that act as <Name value={user.name} /> lose their access. The keys and the roles stay.
      </p>
    </ChangeDialog>
  );
}

export function GrantRole({ user, ...props }: UserProps) {
  const all = new Set([...props.accounts.roles.map(({ name }) => name), ROOT]);
  const others = [...all].filter((name) => !user.roles.includes(name));
  const [role, setRole] = useState("");
  const change = (auth: Auth) => auth.users.grantRole(user.name, role);
  return (
    <ChangeDialog
      {...props}
      title="Grant a role"
      action="Grant role"
      done="Granted the role"
      isValid={role !== ""}
      change={change}
    >
      <Field
        label={`Role for ${escapeText(user.name)}`}
        hint={role === ROOT && "It may do everything, including changing users and members."}
      >
        <select value={role} onChange={({ currentTarget }) => setRole(currentTarget.value)}>
          <option value="">{others.length === 0 ? "The user has every role" : "Choose a role"}</option>
          {others.map((name) => (
            <option key={name} value={name}>
              {escapeText(name)}
            </option>
          ))}
        </select>
      </Field>
    </ChangeDialog>
  );
}

export function RevokeRole({ user, role, ...props }: UserProps & { readonly role: string }) {
  const loss = useLoss(props, user, "You are logged out, and can no longer manage users or the cluster.");
  const change = (auth: Auth) => auth.users.revokeRole(user.name, role);
  return (
    <ChangeDialog
      {...props}
      {...(role === ROOT ? loss : {})}
      danger
      title="Revoke this role?"
      action="Revoke role"
      done="Revoked the role"
      change={change}
    >
      <p>
        <Name value={user.name} /> loses the permissions of the role <Name value={role} />.
      </p>
    </ChangeDialog>
  );
}

/**
 * Returns extra dialog props for a change that takes the root role away from `user`. If `user` is the logged-in user,
 * the dialog shows a warning, and logs out after the change.
 */
function useLoss({ accounts }: DialogProps, user: Account, effect: string) {
  const self = isSelf(accounts, user, useSession().user?.name);
  if (self === "yes") return { lockOut: `This is your own user. ${effect} ${ANOTHER_ROOT}`, afterwards: logOut };
  return self === "no" ? {} : { lockOut: `If your certificate names this user, you lose your rights. ${ANOTHER_ROOT}` };
}

/**
 * Enables auth. That requires a root user with the root role, so the dialog first sets up that user. No password can be
 * verified while auth is disabled, so the dialog always sets root's, which fails if root cannot have one.
 */
export function EnableAuth(props: DialogProps) {
  const root = props.accounts.users.find(({ name }) => name === ROOT);
  const { password, isValid, fields } = useNewPassword(root && "To keep the one that root has, enter it again.");
  const change = async (auth: Auth): Promise<void> => {
    if (root === undefined) await auth.users.add(ROOT, password);
    else await auth.users.changePassword(ROOT, password);
    await auth.users.grantRole(ROOT, ROOT);
    await auth.enable();
  };
  const lockOut =
    "Every client without a user is refused at once, and so is this page until you log in. Keep root's password safe.";
  return (
    <ChangeDialog
      {...props}
      danger
      title="Enable auth?"
      action="Enable auth"
      done="Enabled auth"
      isValid={isValid}
      lockOut={lockOut}
      change={change}
      afterwards={resume}
    >
      <p>
        {root === undefined
          ? "This adds the user root, with the root role and this password."
          : "The user root gets the root role and this password."}
      </p>
      {fields}
    </ChangeDialog>
  );
}

export function DisableAuth(props: DialogProps) {
  return (
    <ChangeDialog
      {...props}
      danger
      title="Disable auth?"
      action="Disable auth"
      done="Disabled auth"
      change={(auth) => auth.disable()}
      afterwards={resume}
    >
      <p>Anybody who reaches a client port can then read and change everything. The users and roles are kept.</p>
    </ChangeDialog>
  );
}
