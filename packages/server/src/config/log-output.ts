/** Reads an item of --log-outputs. As in etcd, a file may be named by its path or by a URL. */

/** Returns the path of a file URL, and any other output unchanged. Returns undefined for an invalid file URL. */
export function logTargetOf(output: string): string | undefined {
  if (!/^file:\//i.test(output)) return output;
  const path = /^file:(?:\/\/(?:localhost)?|(?!\/\/))(\/[^?#]*)$/i.exec(output)?.[1];
  try {
    // A Windows path has no slash before its drive.
    return path && decodeURIComponent(path).replace(/^\/(?=[a-z]:\/)/i, "");
  } catch {
    return undefined;
  }
}
