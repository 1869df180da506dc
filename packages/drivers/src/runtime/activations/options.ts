import type { LaunchRequest } from '@idunn/authority';
import type { Clock, Digest, Outcome, SigningKey, Timers } from '@idunn/kernel';
import type { SecretSources } from '../../system/secrets/gather.ts';
import type { ObserverEndpoint } from './launch-document.ts';

/** What every workload driver is made of. Paths are absolute and belong to this machine. */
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
  /** The service signer of a target that its Expected names, for `signer.key`. */
  readonly signerKeyFor: (target: string, keyId: string) => Promise<Outcome<SigningKey>>;
  /** Where the target's programs reach the observer; `null` for the observer itself. */
  readonly observerEndpoint: (target: string) => ObserverEndpoint | null;
  /** Absolute path of a file of an installed release; an empty `path` names the artifact itself. */
  readonly artifactFile: (release: Digest, artifact: string, path: string) => string;
  /** The checked files that stand for a launch's `compiled`, by `ARTIFACT/PATH`. Without it, the sealed ones run. */
  readonly compiled?: (request: LaunchRequest) => Promise<Readonly<Record<string, string>>>;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Shortest time between two looks at one log's size, in milliseconds. */
  readonly logLookMs?: number;
}
