/** Tells the operator where a machine's settings differ from its folder, or from what the cluster knows. */
import { shellWord } from "@quorate/flags";
import { variablesOf } from "./env-file.ts";
import { CLUSTER_STATE } from "./join-only.ts";
import { changedVariables } from "./merge.ts";

const PEER_URLS = "ETCD_INITIAL_ADVERTISE_PEER_URLS";

/** The machine's settings before and after an installation, and those of its folder. */
type Settings = Readonly<Record<"before" | "after" | "folder", string>>;

/** Variables are named without their values, which can be secrets. */
export function driftNotes(name: string, path: string, { before, after, folder }: Settings): string[] {
  const differences = (text: string): string[] => changedVariables(text, after).filter((one) => one !== CLUSTER_STATE);
  const [changed, local] = [before === "" ? [] : differences(before), differences(folder)];
  const peerUrls = variablesOf(after).get(PEER_URLS);
  const notes: string[] = [];
  if (changed.length > 0) notes.push(`Changed ${changed.join(", ")}.`);
  const removed = local.filter((one) => !variablesOf(after).has(one));
  const edited = local.filter((one) => !removed.includes(one));
  if (edited.length > 0) notes.push(localEditWarning(`${edited.join(", ")} in ${path}`));
  if (removed.length > 0)
    notes.push(
      `Warning: you have removed ${removed.join(", ")} from ${path}. Copy that from the machine's folder, or remove it in the cluster's folder too.`,
    );
  if (changed.includes(PEER_URLS) && peerUrls !== undefined) notes.push(movedAdvice(name, peerUrls));
  return notes;
}

export function localEditWarning(what: string): string {
  return `Warning: only this machine has your edits of ${what}. Repeat them in the cluster's folder, or a replacement will lack them.`;
}

export function movedAdvice(name: string, peerUrls: string): string {
  return `If ${name} keeps its data, tell the cluster before you move another member: quorate member update ${name} --peer-urls ${shellWord(peerUrls)}`;
}
