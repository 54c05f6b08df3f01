/** Members by their URLs, as flags and lists of members name them. */
import { type Parsed, quote } from "./go-values.ts";
import { type MemberUrl, parseUrls } from "./urls.ts";

/** @param texts URLs, or host:port. @param isSecure whether the latter speak TLS. */
export function parseEndpoints(texts: readonly string[], isSecure: boolean): Parsed<readonly MemberUrl[]> {
  const endpoints: MemberUrl[] = [];
  for (const text of texts.map((part) => part.trim())) {
    if (text === "") continue;
    const full = text.includes("://") ? text.replace(/\/$/, "") : `${isSecure ? "https" : "http"}://${text}`;
    const urls = parseUrls(full);
    const url = "value" in urls ? urls.value[0] : undefined;
    if (url === undefined || url.host === "") return { problem: `error parsing endpoint ${quote(text)}` };
    endpoints.push(url);
  }
  return endpoints.length === 0 ? { problem: "no endpoints found" } : { value: endpoints };
}
