/** Redacts passwords in flags, environment variables and URLs before they are logged, served or printed. */

/** As Go's URL.Redacted writes it. */
const REDACTED = "xxxxx";

/** The password of scheme://user:password@host. */
const URL_PASSWORD = /(:\/\/[^\s/:]*:)[^\s/]*@/g;
/** A flag that an error message repeats. */
const FLAG_PASSWORD = /(-(?:password=|user=[^\s:=]*:))\S+/g;

/** For free text, such as an error message. */
export function redactText(text: string): string {
  const withoutUrls = text.includes("@") ? text.replaceAll(URL_PASSWORD, `$1${REDACTED}@`) : text;
  return withoutUrls.replaceAll(FLAG_PASSWORD, `$1${REDACTED}`);
}

/** Whether the flag holds a password, or may hold one as NAME:PASSWORD. */
export function isCredentialFlag(name: string): boolean {
  return /(?:^|-)(?:password|user)$/.test(name);
}

/** The value of a flag as it may be shown. @param name without leading dashes. */
export function redactFlagValue(name: string, value: string): string {
  if (!isCredentialFlag(name) || value === "") return redactText(value);
  return name.endsWith("user") ? value.replace(/:.*/s, `:${REDACTED}`) : REDACTED;
}

/** A command line as it may be shown. */
export function redactCommandLine(words: readonly string[]): string[] {
  // The flag whose value is the next word.
  let open = "";
  return words.map((word) => {
    const flag = open;
    open = "";
    if (flag !== "") return redactFlagValue(flag, word);
    const [, dashes, name, value] = /^(-+)([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) return redactText(word);
    if (value !== undefined) return `${dashes}${name}=${redactFlagValue(name, value)}`;
    if (isCredentialFlag(name)) open = name;
    return word;
  });
}
