/** How connections between peers are secured. */
import type { CertificateRules, CredentialSource } from "@quorate/tls";

export type SecureVersion = "TLSv1.2" | "TLSv1.3";

/** Certificates for peer connections, in PEM. The same pair serves and dials; without one a member can only dial. */
export type TlsOptions = {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** Undefined: the authorities of the system. */
  readonly ca?: string | undefined;
  /** Instead of the three above, where they are renewed or dialling has a pair of its own. Both are asked at each handshake. */
  readonly renewed?: { readonly serving: CredentialSource; readonly dialling: CredentialSource } | undefined;
  /** Refuse peers without a certificate of this CA. */
  readonly clientCertAuth: boolean;
  /** Dial any peer, whatever certificate it shows: all have made theirs themselves. */
  readonly verifiesNobody?: boolean;
  /** The name that the certificates of dialled peers must have, instead of the host of their URL. */
  readonly serverName?: string | undefined;
  /** Do not compare where a peer comes from with the names in its certificate. */
  readonly skipClientSanVerification?: boolean;
  /** What certificates of peers have to be besides, at both ends. */
  readonly rules?: CertificateRules | undefined;
  readonly minVersion?: SecureVersion;
  readonly maxVersion?: SecureVersion | undefined;
  /** OpenSSL's names, joined by ":". */
  readonly ciphers?: string | undefined;
};
