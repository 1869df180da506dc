import type { Directories, Fleet } from '@idunn/config';
import type { Whose, WorkloadDriverOptions } from '@idunn/drivers';
import type { Clock, Ids, KeyFile, Timers } from '@idunn/kernel';
import type { LocalReleaseOptions } from '@idunn/release';
import type { Keyring, SecretSources } from '@idunn/system';

/** The tables of fleet.toml or agent.toml that configure this machine's drivers. */
export type HostSettings = Pick<Fleet, 'containers' | 'registry' | 'nomad' | 'checkers' | 'haproxy' | 'nginx'>;

/** What the daemon or the agent passes to `openHost`. */
export interface HostOptions {
  readonly fleet: string;
  readonly machine: string;
  /** Names units, containers and control groups. No other daemon or agent on this system has the same name. */
  readonly name: string;
  readonly directories: Directories;
  /** The user that Idunn runs as, and its environment. */
  readonly uid: number;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Signs releases and activations: the authority's key, or the agent's. */
  readonly key: KeyFile;
  readonly keyring: Keyring;
  readonly secrets: SecretSources;
  /** Where sources and packages come from. The daemon adds what it needs for planning. */
  readonly release: Omit<
    LocalReleaseOptions,
    'machine' | 'directories' | 'runner' | 'key' | 'signer' | 'uid' | 'digests' | 'clock' | 'ids'
  >;
  /** Called at each use, so an edit of the file needs no restart. */
  readonly settings: () => HostSettings;
  /** The file that holds the settings, for messages. */
  readonly settingsFile: string;
  /** The paths that no sandbox may show (I11). */
  readonly hidden: () => readonly string[];
  readonly observerEndpoint: WorkloadDriverOptions['observerEndpoint'];
  readonly attendantSocket: string;
  /** Adds the replica to the name of a log. */
  readonly whoseLog?: Whose;
  readonly log: (part: string, text: string) => void;
  readonly warn: (part: string, text: string, target?: string) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
}
