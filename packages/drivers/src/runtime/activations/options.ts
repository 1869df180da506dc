import type { LaunchRequest } from '@idunn/authority';
import type { Clock, Digest, Outcome, SigningKey, Timers } from '@idunn/kernel';
import type { DatabaseLogins } from '@idunn/stores';
import type { SecretSources } from '@idunn/system';
import type { ObserverEndpoint } from './launch-document.ts';

/** Options common to all workload drivers. Paths are absolute and local. */
export interface WorkloadDriverOptions extends SecretSources {
  readonly fleet: string;
  readonly machine: string;
  readonly roots: {
    /** Activation directories; keep it short, a socket path has 107 bytes. */
    readonly runtime: string;
    readonly logs: string;
    /** Private and on a disk, for the scratch paths of programs. Absent: in `runtime`. */
    readonly scratch?: string;
  };
  readonly authorityKey: SigningKey;
  /** Returns the target's signer key that Expected names. It is written to `signer.key`. */
  readonly signerKeyFor: (target: string, keyId: string) => Promise<Outcome<SigningKey>>;
  /** Where the target's programs reach the observer; `null` for the observer itself. */
  readonly observerEndpoint: (target: string, activation?: string) => ObserverEndpoint | null;
  /** Absolute path of a file of an installed release; an empty `path` names the artifact itself. */
  readonly artifactFile: (release: Digest, artifact: string, path: string) => string;
  /**
   * The verified files that replace a launch's `compiled` entries, keyed by `ARTIFACT/PATH`. If absent, the sealed
   * files run.
   */
  readonly compiled?: (request: LaunchRequest) => Promise<Readonly<Record<string, string>>>;
  /** Needed for a state in PostgreSQL. */
  readonly logins?: DatabaseLogins;
  /**
   * Set if the programs run on other machines, each in a network of its own. They see their activation directory at
   * this path, and need no port or socket here.
   */
  readonly remoteDirectory?: string;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The minimum interval between two checks of a log's size. */
  readonly logLookMs?: number;
}
