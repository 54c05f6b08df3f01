/** Redacts passwords and tokens in flags, variables, URLs and messages before they are logged, served or printed. */

/** The replacement for a password, which is the same as in Go's URL.Redacted. */
const REDACTED = "xxxxx";

/** The password of scheme://user:password@host. */
const URL_PASSWORD = /(:\/\/[^\s/:]*:)[^\s/]*@/g;
/** Matches the secret in `--password=`, `--auth-jwt-token=` or `--user=NAME:`, which an error message may quote. */
const FLAG_PASSWORD = /(-(?:password=|jwt-token=|user=[^\s:=]*:))\S+/g;
/** Matches a JSON Web Token. Its first two parts are JSON objects in base64, so each begins with "eyJ". */
const JWT = /(?<![\w-])eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+/g;

/** Redacts the passwords and tokens in free text, such as an error message. */
export function redactText(text: string): string {
  const withoutUrls = text.includes("@") ? text.replaceAll(URL_PASSWORD, `$1${REDACTED}@`) : text;
  return withoutUrls.replaceAll(FLAG_PASSWORD, `$1${REDACTED}`).replaceAll(JWT, REDACTED);
}

/** Whether the flag holds a password or a token, or may hold a password as NAME:PASSWORD. */
export function isCredentialFlag(name: string): boolean {
  return /(?:^|-)(?:password|jwt-token|user)$/.test(name);
}

/**
 * Returns the value of a flag with any password redacted.
 * @param name the name of the flag, without leading dashes.
 */
export function redactFlagValue(name: string, value: string): string {
  if (!isCredentialFlag(name) || value === "") return redactText(value);
  return name.endsWith("user") ? value.replace(/:.*/s, `:${REDACTED}`) : REDACTED;
}

/** Returns the command line with all passwords redacted. */
export function redactCommandLine(words: readonly string[]): string[] {
  // After a credential flag without "=", the next word is its value. `open` then holds the flag's name.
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
