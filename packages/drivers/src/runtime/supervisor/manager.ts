import type { Exit } from '@idunn/authority';
import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { ManagerContract, WorkloadIdentity } from '@idunn/release';
import type { RunsAs } from '../../system/user/words.ts';
import type { LaunchWords } from '../activations/launch-words.ts';
import type { Attached } from './joining.ts';
import type { StartRequest } from './start-request.ts';

/**
 * A program of this machine that starts and holds processes in the daemon's place, such as systemd. What it starts is
 * still a Linux process in a control group. So tickets, gates, observation and the proof of an end stay with the
 * process supervisor, which takes no manager's word for any of them.
 */
export interface ProcessManager<Contract extends ManagerContract = ManagerContract> {
  /**
   * Starts it under a name that follows from the fleet and `name`, with the manager's own restarts off. The supervisor
   * calls it after the ticket is taken, and for one name again only after `remove`. It holds `request.launch.limits`
   * and brings the output to `request.log`. It answers once the process runs `words`, or a wrapper whose argv ends
   * with them. By then, or after that wrapper, the process has a group of its own in the unified hierarchy.
   */
  start(request: ManagedStart<Contract>): Promise<Outcome<ManagedProcess>>;
  /** Of a manager that confines its processes: runs one to its end, or until the abort. The caller removes the name. */
  run?(start: ManagedStart<Contract>, signal: AbortSignal): Promise<Outcome<Exit>>;
  /** `absent` only if the manager answers that it holds nothing under the name, and will start nothing. */
  find(name: string, contract: Contract): Promise<Evidence<ManagedState>>;
  /** Ends whatever is left under the name, a pending start too, and makes the manager forget it. Safe to repeat. */
  remove(name: string, contract: Contract): Promise<Outcome<'removed'>>;
  /** Tells a name whose main process may have ended. It is a hint: the supervisor looks for itself. */
  subscribe(listener: (name: string) => void): void;
  /** Of a manager that allocates users: the target's two. They keep their numbers until they are released. */
  reserveUsers?(target: string): Promise<Outcome<WorkloadIdentity>>;
  releaseUsers?(target: string): Promise<Outcome<'released'>>;
  /** Its processes write into their fifo `output`, which the supervisor relays to the log. */
  readonly writesToFifo?: true;
  /** That relay also copies the output to systemd's journal, under the target's name. */
  readonly copiesToJournal?: true;
  /** It gives each process its own mounts and session. So it can make the state read-only, and attach a terminal. */
  readonly isolates?: true;
  /** Of a manager whose output reaches the logs late: resolves when all so far is there, and with `last` for good. */
  collectLogs?(activation: string, last: boolean): Promise<void>;
  /** Closes the connection. The programs run on. */
  close(): void;
  /** Only of a manager that runs images. */
  readonly images?: ImagePrograms;
}

/** Every image is entered through the launcher, on Idunn's own Node, which the manager mounts into it. */
export interface ImagePrograms {
  /** Paths in the container: the argv of that Node, the fifo of the output, and the three attached streams. */
  readonly inside: {
    readonly node: readonly [string, ...string[]];
    readonly log: string;
    readonly streams: Attached['streams'];
  };
  /** The image's own words and environment under those of the request, and the digest of what they were read from. */
  program(request: StartRequest): Promise<Outcome<{ readonly words: LaunchWords; readonly marks: { image: Digest } }>>;
}

/** The managers of a machine. */
export interface Managers {
  /** Keeps the names that they were given, over a reboot too. */
  readonly directory: string;
  open(driver: ManagerContract['driver']): Promise<Outcome<ProcessManager>>;
}

export interface ManagedStart<Contract extends ManagerContract> {
  /** The activation's id; for a further process of an activation, that id, a dot and the process's name. */
  readonly name: string;
  readonly contract: Contract;
  readonly request: StartRequest;
  /** What to run: the program, or the launcher of a gated start. The environment may hold secrets. */
  readonly words: LaunchWords;
  /** `null`: the binding names no user. */
  readonly runs: RunsAs | null;
  /** All that the process needs of this machine's files, at the same paths: release, activation, sockets and state. */
  readonly paths: { readonly read: readonly string[]; readonly write: readonly string[] };
  /** The mounts that show the launch's scratch paths and stores in its artifact; absent where it has none. */
  readonly binds?: readonly Bind[];
  /** Of an operator's command: its streams take the place of the fifo `output`. */
  readonly attached?: Attached;
  /** Of a migration or a rehearsal. */
  readonly isolation?: Isolation;
}

/** What keeps a migration or a rehearsal away from live data. */
export interface Isolation {
  /** A copy of the state, which the process sees in its place. The binding's mounts are then read-only. */
  readonly copy: string | null;
  /** It keeps the service's network. Otherwise it has only a loopback interface of its own. */
  readonly network: boolean;
  /** Directories, files and sockets of the machine that it must not reach. `paths` are shown all the same. */
  readonly hidden: readonly string[];
}

/** A bind mount. Its source is a path of the machine, whatever other mounts cover. */
export interface Bind {
  readonly source: string;
  readonly destination: string;
  readonly writable: boolean;
}

export interface ManagedProcess {
  /** Of the main process, as the daemon sees it. */
  readonly pid: number;
  /** The manager's id of this one run: an invocation, a container, an allocation. */
  readonly run: string;
  /** The manager's name for it, as an operator would type it. */
  readonly unit: string;
}

export type ManagedState =
  | { readonly kind: 'starting' }
  /** `changed`: how the manager's definition differs from what Idunn gave it; `null` if it does not. */
  | ({ readonly kind: 'running'; readonly changed: string | null } & ManagedProcess)
  | { readonly kind: 'ended'; readonly exit: Exit | null };
