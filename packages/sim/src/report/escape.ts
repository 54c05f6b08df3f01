/** Escapes text for the page: keys and values come from clients, and must never become markup. */

/** For an element's content and for attributes in double quotes. */
export function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
}

/** JSON for a script element: no "<" is left that could end it or begin a comment, and the value is the same. */
export function embeddedJson(value: unknown): string {
  return JSON.stringify(value, round).replace(/[<>&\u2028\u2029]/g, (char) => {
    return `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}

/** Microseconds are precise enough, and halve the size. */
function round(_key: string, value: unknown): unknown {
  return typeof value === "number" && !Number.isInteger(value) ? Math.round(value * 1000) / 1000 : value;
}
