import type { BoundNeeds } from '@idunn/client';
import type { Unit } from '../system/unit.ts';

export type SetupArgv = readonly [string, ...string[]];

/** One effect on the machine. For a non-root user, `root` actions run through sudo. */
export type SetupAction =
  | { readonly kind: 'directory'; readonly path: string }
  | { readonly kind: 'write'; readonly path: string; readonly text: string; readonly mode: '0600' | '0644' }
  | { readonly kind: 'delete'; readonly path: string }
  | { readonly kind: 'run'; readonly argv: SetupArgv; readonly root?: true; readonly input?: string }
  | { readonly kind: 'keep-version' }
  | { readonly kind: 'await-manager' }
  | { readonly kind: 'end-daemon'; readonly pid: number }
  | { readonly kind: 'end-fleet' }
  | { readonly kind: 'unit'; readonly verb: 'start' | 'stop' | 'restart' };

/** What the user confirms: a sentence, and the effects that implement it. */
export interface SetupChange {
  readonly what: string;
  readonly actions: readonly SetupAction[];
}

export interface SetupPlan {
  readonly changes: readonly SetupChange[];
  /** What a removal leaves, and why. */
  readonly kept: readonly { readonly what: string; readonly because: string }[];
}

export interface SetupAccount {
  readonly name: string;
  /** The state root of its target. `null` for a target without state, and for Idunn's own accounts. */
  readonly state: string | null;
}

/** What setup created besides the unit. It is written beforehand, so that `--remove` undoes exactly this. */
export interface SetupRecord {
  readonly schema: 'idunn.setup-record/v1';
  readonly accounts: readonly SetupAccount[];
  readonly environment: boolean;
  readonly linger: boolean;
  /** The lowest unprivileged port before setup lowered it; `null` if it did not. */
  readonly lowestPortBefore: number | null;
}

/** The unit's state according to systemd. */
export interface UnitState {
  /** systemd has not loaded the unit's current files. */
  readonly stale: boolean;
  readonly enabled: boolean;
  readonly active: string;
  readonly pid: number;
  readonly killMode: string;
  /** A short digest of the unit's settings from which the running daemon was started. `null` if it has none. */
  readonly stamp: string | null;
}

export interface SetupFacts {
  readonly user: { readonly name: string; readonly uid: number };
  /** `text`: the `fleet.toml` of a fleet that does not exist yet. */
  readonly fleet: { readonly id: string; readonly directory: string; readonly text: string | null };
  readonly directories: readonly string[];
  /** The directory among them that holds the fleet's records. */
  readonly stateDirectory: string;
  readonly bindings: readonly BoundNeeds[];
  /** The command of the fleet's version of Idunn. */
  readonly command: string;
  readonly unit: Unit;
  /** The text of the unit's file. */
  readonly written: string | null;
  /** `null` if systemd does not respond, such as for a user without a session. */
  readonly state: UnitState | null;
  /** Whether this user's systemd has units of other fleets. */
  readonly otherFleets: boolean;
  readonly recordFile: string;
  readonly record: SetupRecord | null;
  /** The variables of this shell that a daemon needs. */
  readonly variables: Readonly<Record<string, string>>;
  /** The relevant accounts and paths that exist. */
  readonly accounts: ReadonlySet<string>;
  readonly paths: ReadonlySet<string>;
  readonly lingers: boolean;
  /** The package manager that can install bubblewrap. Absent if the machine has bubblewrap, or neither of these. */
  readonly bubblewrapFrom?: 'apt-get' | 'dnf' | undefined;
  /** The lowest port that every user may listen on. */
  readonly lowestPort: { readonly now: number; readonly atBoot: number };
  /** The running daemon. `idle`: no target runs. `keptBy`: another unit that runs it. */
  readonly daemon: { readonly pid: number; readonly idle: boolean; readonly keptBy: string | null } | null;
  /** Whether any process is in the fleet's scope. */
  readonly scopeActive: boolean;
}

export const NOTHING_MADE: SetupRecord = {
  schema: 'idunn.setup-record/v1',
  accounts: [],
  environment: false,
  linger: false,
  lowestPortBefore: null,
};

/** A root daemon reads repositories as the first account, and runs `host-native` steps as the second. */
export const OWN_ACCOUNTS: readonly string[] = ['idunn-reader', 'idunn-steps'];

export const PORTS = { key: 'net.ipv4.ip_unprivileged_port_start', file: '/etc/sysctl.d/60-idunn-ports.conf' } as const;

export const environmentFile = (fleet: string): string => `${fleet}/daemon.env`;

export const writeRecord = (path: string, record: SetupRecord): SetupAction => ({
  kind: 'write',
  path,
  text: `${JSON.stringify(record)}\n`,
  mode: '0644',
});

/** The action as a line that a person can type. */
export const commandLine = ({ argv, root, input }: Extract<SetupAction, { kind: 'run' }>): string =>
  `${input === undefined ? '' : `echo ${input.trim()} | `}${root === true ? 'sudo ' : ''}${argv.join(' ')}`;
