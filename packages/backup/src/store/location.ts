/** Parses the location of a backup: a path, a `file:` URL, or `s3://bucket/prefix`. */
import { BackupError } from "../errors.ts";

export type BucketLocation = {
  readonly kind: "bucket";
  readonly bucket: string;
  /** The key prefix, which is empty or ends with a slash. */
  readonly prefix: string;
  /** Whether requests name the bucket in the URL's path or in its host name. If undefined, the endpoint decides. */
  readonly addressing: "path" | "virtual" | undefined;
};

export type Location = BucketLocation | { readonly kind: "folder"; readonly path: string | URL };

/**
 * Parses a location. As in the AWS CLI, the prefix is not percent-encoded.
 * @throws BackupError `NotABackup`
 */
export function parseLocation(text: string): Location {
  const [, scheme, rest = ""] = /^([a-z][a-z\d+]+):\/\/(.*)$/is.exec(text) ?? [];
  if (scheme === undefined) return { kind: "folder", path: text };
  if (scheme.toLowerCase() === "file") return { kind: "folder", path: new URL(text) };
  if (scheme.toLowerCase() !== "s3")
    throw invalid(text, "use a folder or s3://BUCKET/PREFIX, and set AWS_ENDPOINT_URL for another service than AWS");
  const [, bucket = "", path = "", query] = /^([^/?]*)([^?]*)(?:\?(.*))?$/s.exec(rest)!;
  // The error does not quote the URL, because it may contain a password.
  if (bucket.includes("@")) throw invalid("the URL", "give credentials in AWS's variables or profiles");
  if (!/^[\w.-]+$/.test(bucket)) throw invalid(text, "it must start with the name of a bucket");
  const parts = path.split("/").filter((part) => part !== "");
  if (parts.some((part) => part === "." || part === "..")) throw invalid(text, "a prefix cannot have . or .. in it");
  const addressing = (["path", "virtual"] as const).find((style) => query === `addressing=${style}`);
  if (query !== undefined && addressing === undefined)
    throw invalid(text, "its only options are ?addressing=path and ?addressing=virtual");
  return { kind: "bucket", bucket, prefix: parts.map((part) => `${part}/`).join(""), addressing };
}

function invalid(text: string, reason: string): BackupError {
  return new BackupError("NotABackup", `${text} cannot be the location of a backup: ${reason}`);
}
