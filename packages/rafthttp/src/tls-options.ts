/** How connections between peers are secured. */
import type { CertificateRules, CredentialSource } from "@quorate/tls";

export type SecureVersion = "TLSv1.2" | "TLSv1.3";

/** Certificates for peer connections, in PEM. The same pair serves and dials; without one a member can only dial. */
export type TlsOptions = {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** Undefined: the system's CAs. */
  readonly ca?: string | undefined;
  /** Replaces the three above if they are renewed, or dialling has its own pair. Both are read at each handshake. */
  readonly renewed?: { readonly serving: CredentialSource; readonly dialling: CredentialSource } | undefined;
  /** Refuse peers without a certificate of this CA. */
  readonly clientCertAuth: boolean;
  /** Accept any certificate of a dialled peer, because all are self-signed. */
  readonly verifiesNobody?: boolean;
  /** The name that the certificates of dialled peers must have, instead of the host of their URL. */
  readonly serverName?: string | undefined;
  /** Do not compare a peer's address with the names in its certificate. */
  readonly skipClientSanVerification?: boolean;
  /** Further requirements for peers' certificates, at both ends. */
  readonly rules?: CertificateRules | undefined;
  readonly minVersion?: SecureVersion;
  readonly maxVersion?: SecureVersion | undefined;
  /** OpenSSL's names, joined by ":". */
  readonly ciphers?: string | undefined;
};
