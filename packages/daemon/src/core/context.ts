import { access, chmod, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { RECORD_KINDS } from '@idunn/authority';
import { OPERATOR_SOCKET } from '@idunn/client';
import type { Directories, DirectoryOwner } from '@idunn/config';
import { BOOTSTRAP_KIND } from '@idunn/drivers';
import {
  type Clock,
  type Ids,
  type KeyFile,
  type Outcome,
  ok,
  openRecordStore,
  pause,
  refusal,
  refused,
  type SqliteRecordStore,
  StoreFault,
  type Timers,
} from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { REGION_RECORD_KINDS } from '@idunn/region/records';
import { AUTHORIZATION_KIND } from '@idunn/release';
import { createSecretStore, type Keyring, openKeyring, SECRET_KINDS, type SecretStore } from '@idunn/system';
import type { Logger } from 'pino';
import { DOMAIN_KINDS } from '../access/page/domain-record.ts';
import { PAGE_KINDS } from '../access/page/record.ts';
import { checkSocketPath } from '../access/sockets.ts';
import { EXEC_KINDS } from '../apps/exec/record.ts';
import { FOLLOWED_KIND, PREVIEW_KIND } from '../apps/previews/record.ts';
import { REAL_IP_KIND } from '../apps/routes/real-ip.ts';
import { secretsWithWayBack, secretUsers } from '../apps/secret-users.ts';
import { CHECKPOINT_KIND } from '../apps/settings/checkpoint-record.ts';
import { PROMOTED_IMAGE_KIND } from '../apps/staging/image-record.ts';
import { SAVED_ROLLBACK_KIND } from '../apps/variables/rollback-record.ts';
import { TRIAL_KIND } from '../data/backups/trial-record.ts';
import { BUILD_SECRETS_KIND } from '../deploy/build-secrets.ts';
import { POLL_KIND } from '../deploy/polling/record.ts';
import { FAILURE_KIND, FINDINGS_KIND, PROCESSES_KIND, WATCH_KIND } from '../deploy/watch/record.ts';
import { MACHINE_KINDS } from '../hosts/machines/record.ts';
import { MachineRecords } from '../hosts/machines/records.ts';
import { FORWARDING_KIND } from '../hosts/move/forwarding-record.ts';
import { FIRST_MOVE_KIND, MOVE_KIND } from '../hosts/move/record.ts';
import { TAGS_KIND } from '../projects/followed-tags/record.ts';
import { withCachedRecords } from './cached-store.ts';
import { type FleetSource, openFleet } from './fleet/fleet-source.ts';
import { makeRoomToStart } from './full-disk.ts';

/** The observer's target. Its name is reserved in every fleet. */
export const OBSERVER_TARGET = 'observer';

export const observerStore = ({ state }: Directories): string => join(state, 'observer');
export const secretsKeyFile = ({ state }: Directories): string => join(state, 'secrets.key');
/** Where `fleet remove` leaves the secrets of the data that stays. */
export const keptSecretsFile = ({ state }: Directories): string => join(state, 'kept-secrets.json');
export const observerSockets = ({ runtime }: Directories): string => join(runtime, 'observer');
export const presenceSocket = (directories: Directories): string => join(observerSockets(directories), 'presence.sock');

export const DAEMON_KINDS = [
  AUTHORIZATION_KIND,
  BOOTSTRAP_KIND,
  ...EXEC_KINDS,
  ...PAGE_KINDS,
  ...DOMAIN_KINDS,
  BUILD_SECRETS_KIND,
  POLL_KIND,
  CHECKPOINT_KIND,
  PROMOTED_IMAGE_KIND,
  SAVED_ROLLBACK_KIND,
  REAL_IP_KIND,
  TAGS_KIND,
  PREVIEW_KIND,
  FIRST_MOVE_KIND,
  MOVE_KIND,
  FORWARDING_KIND,
  FOLLOWED_KIND,
  TRIAL_KIND,
  WATCH_KIND,
  FINDINGS_KIND,
  PROCESSES_KIND,
  FAILURE_KIND,
  ...SECRET_KINDS,
  ...REGION_RECORD_KINDS,
] as const;
export const ALL_KINDS = [...RECORD_KINDS, ...DAEMON_KINDS, ...MACHINE_KINDS] as const;

/** The record store's file in the state directory. */
export const RECORDS = 'records.sqlite';

/** The host dependencies that the entry point injects. */
export interface DaemonHost {
  readonly name: string;
  readonly account: DirectoryOwner;
  readonly user: { readonly name: string; readonly uid: number };
  readonly clock: Clock;
  readonly timers: Timers;
  readonly ids: Ids;
}

/** The daemon's shared resources: the fleet's files, directories, records and keys. */
export interface DaemonContext {
  readonly machine: DaemonHost;
  readonly fleet: FleetSource;
  readonly directories: Directories;
  readonly operatorSocket: string;
  readonly store: SqliteRecordStore;
  readonly keyring: Keyring;
  readonly machines: MachineRecords;
  readonly secrets: SecretStore;
  readonly authority: KeyFile;
  readonly log: Logger;
}

/** Opens the `DaemonContext`. Validates all configuration before it creates anything. */
export async function openDaemonContext(
  directory: string,
  machine: DaemonHost,
  logTo: (logs: string) => Logger,
): Promise<Outcome<DaemonContext>> {
  const fleet = await openFleet(directory, machine.account, machine.clock);
  if (!fleet.ok) return fleet;
  const { directories } = fleet.value.last.fleet;
  const socket = checkSocketPath(join(directories.runtime, OPERATOR_SOCKET));
  if (!socket.ok) return socket;
  const lasting = await outlivesLogOut(directories.runtime, machine.user);
  if (!lasting.ok) return lasting;
  const made = await makeDirectories(directories, machine.user.uid);
  if (!made.ok) return made;
  await makeRoomToStart(directories.state);
  const log = logTo(directories.logs);
  const store = await openStore(join(directories.state, RECORDS), machine);
  if (!store.ok) return store;
  const keyring = openKeyring(directories.state, machine.clock);
  const authority = await keyring.authority();
  if (!authority.ok) {
    await store.value.close();
    return authority;
  }
  const secrets = createSecretStore({
    records: store.value,
    keyFile: secretsKeyFile(directories),
    clock: machine.clock,
    usersOf: async (target) => ({
      ...(await secretUsers(store.value, target)),
      names: await secretsWithWayBack({ fleet: fleet.value, store: store.value }, target),
    }),
  });
  const loaded = await secrets.kept.load(keptSecretsFile(directories));
  if (!loaded.ok) log.warn({ part: 'secrets', refusal: loaded.refusal }, 'the kept secrets were not loaded');
  return ok({
    machine,
    fleet: fleet.value,
    directories,
    operatorSocket: socket.value,
    store: store.value,
    keyring,
    machines: await MachineRecords.open(store.value, () => machine.clock.wallMs()),
    secrets,
    authority: authority.value,
    log,
  });
}

/**
 * Checks trust before creating, so that nothing is created through another user's symlink. Checks again afterwards,
 * because in /tmp another user may create the path first.
 */
export async function makeDirectories(directories: Directories, uid: number): Promise<Outcome<'trusted'>> {
  const before = await checkTrusted(directories, uid);
  if (!before.ok) return before;
  // Other users must traverse the parent directories to reach their own files.
  for (const path of [directories.cache, directories.runtime, directories.releases]) {
    await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  }
  for (const path of Object.values(directories)) await mkdir(path, { recursive: true, mode: 0o700 });
  const after = await checkTrusted(directories, uid);
  // Workloads that run as other users must traverse these directories to reach their files and programs.
  if (after.ok && uid === 0) for (const path of [directories.runtime, directories.releases]) await chmod(path, 0o711);
  return after;
}

async function checkTrusted(directories: Directories, uid: number): Promise<Outcome<'trusted'>> {
  const untrusted = await new PathTrust(uid).checkAll(Object.values(directories));
  if (untrusted === null) return ok('trusted');
  const name = Object.entries(directories).find(([, path]) => path === untrusted.path)?.[0];
  return refused(
    refusal('fleet-untrusted', `The ${name} directory is not used: ${untrusted.because}.`, {
      remedy: `Name another in fleet.toml, or ${untrusted.mend}`,
    }),
  );
}

/** How long to wait for an exiting daemon to release the store. */
const LOCK_WAIT = { everyMs: 50, times: 60 };

/** Opens the store, whose lock ensures one daemon per fleet. Waits for a daemon that is exiting. */
async function openStore(file: string, { clock, timers }: DaemonHost): Promise<Outcome<SqliteRecordStore>> {
  for (let attempt = 0; ; attempt++) {
    try {
      return ok(withCachedRecords(await openRecordStore({ file, kinds: ALL_KINDS, clock })));
    } catch (error) {
      if (!(error instanceof StoreFault) || error.code !== 'store-locked') throw error;
      if (attempt === LOCK_WAIT.times) return refused(refusal('daemon-already-running', error.message));
      await pause(timers, LOCK_WAIT.everyMs);
    }
  }
}

/** systemd wipes /run/user/UID when its user logs out; only a lingering user keeps it. */
async function outlivesLogOut(runtime: string, user: DaemonHost['user']): Promise<Outcome<'lasting'>> {
  if (!`${runtime}/`.startsWith(`/run/user/${user.uid}/`)) return ok('lasting');
  const lingers = await access(`/var/lib/systemd/linger/${user.name}`).then(
    () => true,
    () => false,
  );
  if (lingers) return ok('lasting');
  return refused(
    refusal('runtime-directory-volatile', `${runtime} is wiped when ${user.name} logs out.`, {
      remedy: `Run loginctl enable-linger ${user.name}, or name another runtime directory in fleet.toml.`,
    }),
  );
}
