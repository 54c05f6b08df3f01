/** How connections between peers are secured. */
import type { CertificateRules, CredentialSource, HandshakeOptions } from "@quorate/tls";

export type SecureVersion = "TLSv1.2" | "TLSv1.3";

/**
 * The TLS settings for peer connections, with certificates in PEM. `cert` and `key` are used both for serving and for
 * dialling. Without them a member can only dial.
 */
export type TlsOptions = {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** The trusted CAs. If undefined, the system's CAs are used. */
  readonly ca?: string | undefined;
  /**
   * Overrides `cert`, `key` and `ca`. Use it if certificates are renewed at run time, or if dialling has its own key
   * pair. The current credentials are fetched for each handshake.
   */
  readonly renewed?: { readonly serving: CredentialSource; readonly dialling: CredentialSource } | undefined;
  /** Refuse peers that present no certificate signed by `ca`. */
  readonly clientCertAuth: boolean;
  /** Accept any certificate from a dialled peer. This is for clusters whose certificates are all self-signed. */
  readonly verifiesNobody?: boolean;
  /** The name that the certificates of dialled peers must have, instead of the host of their URL. */
  readonly serverName?: string | undefined;
  /** Do not compare a peer's address with the names in its certificate. */
  readonly skipClientSanVerification?: boolean;
  /** Further requirements for peers' certificates. They apply both when serving and when dialling. */
  readonly rules?: CertificateRules | undefined;
  readonly onDenied?: HandshakeOptions["onDenied"];
  readonly minVersion?: SecureVersion;
  readonly maxVersion?: SecureVersion | undefined;
  /** The allowed cipher suites, as OpenSSL names joined by ":". */
  readonly ciphers?: string | undefined;
};
