/** The dialogs that add and delete roles, and grant and revoke their permissions. */
import { bytesFromLatin1 } from "@quorate/base";
import type { Access, Auth, KeyRange, Permission } from "@quorate/client";
import { useState } from "preact/hooks";
import type { Key } from "../keys/intervals.ts";
import { KeyField } from "../keys/key-field.tsx";
import { parseKey } from "../keys/links.ts";
import { plural } from "../ui/format.ts";
import { Segmented } from "../ui/layout.tsx";
import { Bytes, Name } from "../ui/text.tsx";
import { holdersOf } from "./accounts.ts";
import { ChangeDialog, type DialogProps, useNewName } from "./change-dialog.tsx";

type RoleProps = DialogProps & { readonly role: string };
type Extent = (typeof EXTENTS)[number]["value"];

export const ACCESS_LABELS: Readonly<Record<Access, string>> = {
  read: "Read",
  write: "Write",
  readwrite: "Read and write",
};
const ACCESSES = Object.entries(ACCESS_LABELS).map(([value, label]) => ({ value: value as Access, label }));
const EXTENTS = [
  { value: "prefix", label: "Prefix" },
  { value: "key", label: "One key" },
  { value: "range", label: "Range" },
  { value: "all", label: "All keys" },
] as const;
const FIRST_LABELS = { prefix: "Keys that start with", key: "Key", range: "From" } as const;

export function AddRole(props: DialogProps) {
  const { name, isValid, field } = useNewName(props.accounts.roles);
  return (
    <ChangeDialog
      {...props}
      title="Add a role"
      action="Add role"
      done="Added the role"
      isValid={isValid}
      change={(auth) => auth.roles.add(name)}
    >
      {field}
    </ChangeDialog>
  );
}

export function DeleteRole({ role, ...props }: RoleProps) {
  return (
    <ChangeDialog
      {...props}
      danger
      title="Delete this role?"
      action="Delete role"
      done="Deleted the role"
      change={(auth) => auth.roles.delete(role)}
    >
      <p>
        This deletes the role <Name value={role} /> with its permissions, and takes it from{" "}
        {plural(holdersOf(props.accounts, role).length, "user")}.
      </p>
    </ChangeDialog>
  );
}

export function GrantPermission({ role, ...props }: RoleProps) {
  const [access, setAccess] = useState<Access>("read");
  const [extent, setExtent] = useState<Extent>("prefix");
  const [first, setFirst] = useState("");
  const [end, setEnd] = useState("");
  const keys = rangeFrom(extent, parseKey(first), parseKey(end));
  const change = (auth: Auth) => auth.roles.grant(role, access, keys!);
  return (
    <ChangeDialog
      {...props}
      title="Grant a permission"
      action="Grant permission"
      done="Granted the permission"
      isValid={keys !== undefined}
      change={change}
    >
      <p>
        For the role <Name value={role} />. It replaces a permission for exactly the same keys.
      </p>
      <div class="row">
        <Segmented label="Access" value={access} options={ACCESSES} onChange={setAccess} />
        <Segmented label="Keys" value={extent} options={EXTENTS} onChange={setExtent} />
      </div>
      {extent !== "all" && (
        <KeyField
          label={FIRST_LABELS[extent]}
          hint={"Write any byte as \\xNN, and a backslash as \\\\."}
          text={first}
          onText={setFirst}
        />
      )}
      {extent === "range" && (
        <KeyField
          label="Up to, but without"
          placeholder="No end"
          error={first !== "" && keys === undefined ? "The end must sort after the start." : undefined}
          text={end}
          onText={setEnd}
        />
      )}
    </ChangeDialog>
  );
}

/**
 * Returns the key range that the user has entered, or undefined if the input is invalid. An empty prefix counts as
 * invalid, because it would grant access to all keys by accident.
 */
function rangeFrom(extent: Extent, first: Key, end: Key): KeyRange | undefined {
  if (extent === "all") return { prefix: "" };
  if (first === "") return undefined;
  const from = bytesFromLatin1(first);
  if (extent !== "range") return extent === "key" ? { key: from } : { prefix: from };
  return end === "" ? { from } : end > first ? { from, to: bytesFromLatin1(end) } : undefined;
}

export function RevokePermission({ role, permission, ...props }: RoleProps & { readonly permission: Permission }) {
  const change = (auth: Auth) => auth.roles.revoke(role, permission.keys);
  return (
    <ChangeDialog
      {...props}
      danger
      title="Revoke this permission?"
      action="Revoke permission"
      done="Revoked the permission"
      change={change}
    >
      <p>
        The role <Name value={role} />, granted to {plural(holdersOf(props.accounts, role).length, "user")}, loses this:
      </p>
      <p>
        {ACCESS_LABELS[permission.access]}: <Keys keys={permission.keys} />
      </p>
    </ChangeDialog>
  );
}

export function Keys({ keys: { key, prefix, from, to } }: { readonly keys: KeyRange }) {
  if (prefix === "") return <>All keys</>;
  const label = key !== undefined ? "The key" : prefix !== undefined ? "Keys that start with" : "Keys from";
  return (
    <>
      {label} <Bytes value={key ?? prefix ?? from ?? ""} />
      {to !== undefined && (
        <>
          {" up to, but without, "}
          <Bytes value={to} />
        </>
      )}
    </>
  );
}
