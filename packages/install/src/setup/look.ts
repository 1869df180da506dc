import { readdir, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type Answer, answered, boundNeeds, createClient, declined, OBSERVER, operatorSocket } from '@idunn/client';
import type { InstallEnvironment } from '../system/context.ts';
import { KEPT_VARIABLES } from '../system/daemon-process.ts';
import { runSystemProgram } from '../system/system-program.ts';
import { systemctl, type Unit, unitOf } from '../system/unit.ts';
import { exists } from '../system/write-once.ts';
import { currentCommand } from '../upgrade/versions.ts';
import { wantedAccounts } from './accounts.ts';
import { lowestPort } from './lowest-port.ts';
import { environmentFile, type SetupFacts, type SetupRecord, type UnitState } from './model.ts';
import type { SetupPlace } from './place.ts';
import { STAMP } from './unit-text.ts';

/** Variables that belong to one login session. They are not copied, because systemd gives the daemon its own values. */
const SESSION_VARIABLES: ReadonlySet<string> = new Set(['HOME', 'TMPDIR', 'XDG_RUNTIME_DIR', 'NODE_COMPILE_CACHE']);

/** Gathers the facts for setup. Read-only. */
export async function lookAtSetup(environment: InstallEnvironment, place: SetupPlace): Promise<Answer<SetupFacts>> {
  const { fleet, directories } = place;
  const { user } = environment;
  const unit = unitOf(environment, fleet.id);
  const recordFile = recordFileOf(environment, fleet.id);
  const record = await readRecord(recordFile);
  if (!record.ok) return record;
  const createdAccounts = record.value?.accounts ?? [];
  const bindings = await boundNeeds(fleet.directory);
  const state = await unitState(unit);
  const daemon = await runningDaemon(place, unit);
  if (!daemon.ok) return daemon;
  const command = await currentCommand({ located: fleet, directories }, fleet.id);
  const paths = [command, environmentFile(fleet.directory), ...Object.values(directories)];
  const units = await readdir(dirname(unit.file)).catch(() => []);
  const variables = KEPT_VARIABLES.filter((name) => !SESSION_VARIABLES.has(name)).flatMap((name) => {
    const value = environment.variable(name);
    return value === undefined ? [] : [[name, value] as const];
  });
  return answered({
    user,
    fleet,
    directories: Object.values(directories),
    stateDirectory: directories.state,
    bindings,
    command,
    unit,
    written: (await exists(unit.file)) ? await readFile(unit.file, 'utf8') : null,
    state,
    otherFleets: units.some((name) => name !== unit.name && /^idunn-.*\.service$/.test(name)),
    recordFile,
    record: record.value,
    variables: Object.fromEntries(variables),
    accounts: await existingAccounts([...wantedAccounts(bindings), ...createdAccounts].map(({ name }) => name)),
    paths: await existingPaths([...paths, ...createdAccounts.flatMap((account) => account.state ?? [])]),
    lingers: await exists(`/var/lib/systemd/linger/${user.name}`),
    bubblewrapFrom: await bubblewrapFrom(),
    lowestPort: await lowestPort(),
    daemon: daemon.value,
    scopeActive: (await properties(unit, `idunn-${fleet.id}.scope`, 'ActiveState'))?.['ActiveState'] === 'active',
  });
}

async function bubblewrapFrom(): Promise<SetupFacts['bubblewrapFrom']> {
  if ((await runSystemProgram(['bwrap', '--version'])).code === 0) return undefined;
  for (const manager of ['apt-get', 'dnf'] as const) if (await exists(`/usr/bin/${manager}`)) return manager;
  return undefined;
}

/**
 * The path of setup's record. It is outside the fleet's directories, so it stays behind when the fleet moves to another
 * machine.
 */
export const recordFileOf = ({ root, home }: InstallEnvironment, id: string): string =>
  join(root ? '/var/lib/idunn' : join(home, '.local/state/idunn'), `${id}.setup.json`);

export async function readRecord(file: string): Promise<Answer<SetupRecord | null>> {
  if (!(await exists(file))) return answered(null);
  const text = await readFile(file, 'utf8');
  try {
    const record = JSON.parse(text) as SetupRecord;
    if (record.schema === 'idunn.setup-record/v1' && Array.isArray(record.accounts)) return answered(record);
  } catch {
    // Refused below.
  }
  const remedy = 'Delete the file. setup --remove then leaves the users, linger and ports as they are.';
  return declined('setup-conflict', `${file} is no record that this version of idunn setup wrote`, remedy);
}

export async function existingAccounts(names: readonly string[]): Promise<ReadonlySet<string>> {
  const { out } = await runSystemProgram(['getent', 'passwd', '--', ...names]);
  return new Set(out.split('\n').flatMap((line) => /^[^:]+/.exec(line) ?? []));
}

const existingPaths = async (paths: readonly string[]): Promise<ReadonlySet<string>> =>
  new Set((await Promise.all(paths.map(async (path) => ((await exists(path)) ? [path] : [])))).flat());

export async function unitState(unit: Unit): Promise<UnitState | null> {
  const values = await properties(unit, unit.name, 'NeedDaemonReload,UnitFileState,ActiveState,MainPID,KillMode');
  if (values === null) return null;
  const pid = Number(values['MainPID']);
  const stamped = (await readProc(pid, 'environ')).split('\0').find((line) => line.startsWith(`${STAMP}=`));
  return {
    stale: values['NeedDaemonReload'] === 'yes',
    enabled: values['UnitFileState'] === 'enabled',
    active: values['ActiveState'] ?? 'unknown',
    pid,
    killMode: values['KillMode'] ?? 'unknown',
    stamp: stamped?.slice(STAMP.length + 1) ?? null,
  };
}

async function properties(manager: Unit, name: string, names: string): Promise<Record<string, string> | null> {
  const { code, out } = await runSystemProgram(systemctl(manager, 'show', `--property=${names}`, '--', name));
  return code === 0 ? Object.fromEntries(out.split('\n').map((line) => line.split('=', 2) as [string, string])) : null;
}

async function runningDaemon({ directories }: SetupPlace, unit: Unit): Promise<Answer<SetupFacts['daemon']>> {
  const client = createClient(operatorSocket(directories));
  const version = await client.version();
  if (!version.ok) return version.refusal.code === 'daemon-unreachable' ? answered(null) : version;
  const { pid } = version.value;
  const status = await client.status();
  const idle =
    status.ok &&
    status.value.targets.every((service) => service.target === OBSERVER || /^(?:down|never-run)$/.test(service.health));
  return answered({ pid, idle, keptBy: await keeperOf(pid, unit) });
}

/**
 * Finds another unit whose main process is the daemon, or a command that waits for it: the installed command or the
 * fleet's.
 */
async function keeperOf(pid: number, unit: Unit): Promise<string | null> {
  const group = /^0::(.*\.service)(?:\/idunn-daemon)?$/m.exec(await readProc(pid, 'cgroup'))?.[1];
  if (group === undefined || basename(group) === unit.name) return null;
  const manager = group.includes('/user@') ? 'user' : 'system';
  const main = (await properties({ ...unit, manager }, basename(group), 'MainPID'))?.['MainPID'];
  const parent = await parentOf(pid);
  return [pid, parent, await parentOf(parent)].includes(Number(main) || -1) ? basename(group) : null;
}

const parentOf = async (pid: number): Promise<number> =>
  Number(/^PPid:\s*(\d+)$/m.exec(await readProc(pid, 'status'))?.[1] ?? 0);

const readProc = (pid: number, file: string): Promise<string> =>
  readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '');
