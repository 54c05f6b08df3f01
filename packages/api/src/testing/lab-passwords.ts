/** A fast fake of password hashing for tests of services. The hash is the password with a prefix. */
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import type { Passwords } from "../auth/ports.ts";

const PREFIX = "hash of ";

export const labPasswords: Passwords = {
  hash: (password, done) => {
    done(bytesFromLatin1(`${PREFIX}${encodeURI(password)}`));
    return () => {};
  },
  verify: (password, hash, done) => {
    done(hash !== undefined && latin1FromBytes(hash) === `${PREFIX}${encodeURI(password)}`);
    return () => {};
  },
};
