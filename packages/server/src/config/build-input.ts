/** The input of a configuration: values from flags or a file, and access to the host. */

import type { Environment, FlagValues, TlsHost } from "@quorate/flags";
import type { AuthHost } from "./auth.ts";
import type { Notice } from "./notice.ts";

export type BuildInput = TlsHost &
  AuthHost & {
    readonly values: FlagValues;
    /** The environment. Variables that are not flags, such as OpenTelemetry's, apply even with a configuration file. */
    readonly env: Environment;
    /** True if the values come from a file, where listen URLs do not require advertise URLs. */
    readonly fromFile: boolean;
    /** The address of the default route's interface, for members that listen on 0.0.0.0. */
    readonly defaultAddress: () => string | undefined;
    readonly notices: Notice[];
  };
