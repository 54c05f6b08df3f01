/** What a configuration is built from: the values of flags or of a file, and what only the host knows. */

import type { TlsHost } from "@quorate/flags";
import type { AuthHost } from "./auth.ts";
import type { FlagValues } from "./flags.ts";
import type { Notice } from "./notice.ts";

export type BuildInput = TlsHost &
  AuthHost & {
    readonly values: FlagValues;
    /** True where the values come from a file, whose listen URLs do not ask for advertise URLs. */
    readonly fromFile: boolean;
    /** The address of the default route's interface, for members that listen on 0.0.0.0. */
    readonly defaultAddress: () => string | undefined;
    readonly notices: Notice[];
  };
