import type { Digest } from '@idunn/kernel';
import type { RuntimeIdentity } from './identity.ts';

/** `target@sha256:…`, the digest of the Expected document. */
export type IncarnationKey = `${string}@sha256:${string}`;

/** The sanitized projection of a sealed release under its plan: no host path, user or secret. Its digest is the key. */
export interface Expected {
  readonly schema: 'idunn.expected/v1';
  readonly fleet: string;
  readonly machine: string;
  readonly target: string;
  /** Set from the second replica on, so that each replica has its own incarnation. */
  readonly replica?: number;
  readonly plan: Digest;
  readonly release: Digest;
  readonly build: Digest;
  readonly revision: string;
  /** What the driver must observe running. */
  readonly runtime: {
    readonly driver: 'process';
    readonly executable: Digest;
    readonly entry: Digest | null;
  };
  /** The enrolled service signer (the trust anchor is kept per target). */
  readonly signer: string;
  readonly health: { readonly kind: 'idunn' | 'attended'; readonly freshnessMs: number };
  readonly state: { readonly stateId: string; readonly schema: string } | null;
  readonly endpoint: {
    readonly protocol: 'http' | 'tcp';
    readonly host: string;
    readonly fromPort: number;
    readonly toPort: number;
  } | null;
  readonly capabilities: readonly { readonly name: string; readonly schema: string }[];
}

/**
 * One launch of an incarnation, created before the launch. It is public: the private key never leaves the activation
 * directory.
 */
export interface Activation {
  readonly schema: 'idunn.activation/v1';
  readonly activation: string;
  readonly incarnation: IncarnationKey;
  readonly target: string;
  /** Raw Ed25519 public key, base64. */
  readonly publicKey: string;
  readonly keyId: string;
  /** Where the workload is to listen. */
  readonly endpoint: { readonly host: string; readonly port: number } | null;
}

/** What the driver observed running. The observer compares the presence with it. */
export interface ObservedRuntime<Identity = RuntimeIdentity> {
  readonly identity: Identity;
  readonly executable: Digest;
  /** The digest of argv as an RFC 8785 JSON array. */
  readonly argv: Digest;
  readonly entry: { readonly device: string; readonly inode: string; readonly digest: Digest } | null;
  /**
   * `waiting`: this process is still Idunn's launcher and has not yet executed the program, so executable, argv and
   * entry are the launcher's. Absent once the program itself runs, and for every start without a gate.
   */
  readonly gate?: 'waiting';
  /** How the service manager's definition of the process differs from Idunn's. Such a process is never admitted. */
  readonly changed?: string;
  /** Why the service manager could not be asked for its definition. */
  readonly unanswered?: string;
}
