import { readFile, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered, declined, fleetIdIn } from '@idunn/client';
import type { InstallEnvironment } from './context.ts';
import { runSystemProgram } from './system-program.ts';
import { exists } from './write-once.ts';

/** The systemd service of a fleet's daemon: a system unit for root, and a user unit for any other user. */
export interface Unit {
  readonly name: string;
  readonly manager: 'system' | 'user';
  readonly file: string;
}

export function unitOf({ root, home }: Pick<InstallEnvironment, 'root' | 'home'>, fleetId: string): Unit {
  const name = `idunn-${fleetId}.service`;
  return root
    ? { name, manager: 'system', file: join('/etc/systemd/system', name) }
    : { name, manager: 'user', file: join(home, '.config/systemd/user', name) };
}

/** The same test as sd_booted(3). */
export const systemdRuns = (): Promise<boolean> => exists('/run/systemd/system');

/** The line that names a unit's fleet directory. Two fleets in different directories may have the same id. */
export const fleetLine = (directory: string): string => `X-IdunnFleet=${JSON.stringify(directory)}`;

/** The unit that `idunn setup` wrote for this fleet; `null` if systemd does not run its daemon. */
export async function installedUnit(
  environment: Pick<InstallEnvironment, 'root' | 'home'>,
  fleet: string,
): Promise<Unit | null> {
  const id = await fleetIdIn(fleet);
  if (id === null || !(await systemdRuns())) return null;
  const unit = unitOf(environment, id);
  const text = await readFile(unit.file, 'utf8').catch(() => '');
  return text.split('\n').includes(fleetLine(await realpath(fleet))) ? unit : null;
}

/** The argv of `systemctl` for the unit's manager. */
export const systemctl = ({ manager }: Pick<Unit, 'manager'>, ...words: string[]): [string, ...string[]] => [
  'systemctl',
  ...(manager === 'user' ? ['--user'] : []),
  ...words,
];

export const journalctl = ({ manager, name }: Unit): [string, ...string[]] => [
  'journalctl',
  manager === 'user' ? '--user-unit' : '--unit',
  name,
];

const SHOWN_LINES = '20';

/**
 * Starts, stops or restarts the daemon alone. A start returns once the daemon responds, or fails with its last log
 * lines.
 */
export async function controlUnit(unit: Unit, verb: 'start' | 'stop' | 'restart'): Promise<Answer<'done'>> {
  const words = systemctl(unit, verb, unit.name);
  const ran = await runSystemProgram([...words, '--no-ask-password']);
  if (ran.code === 0) return answered('done');
  const [firstLine] = ran.said.split('\n');
  const reason = `${words.join(' ')} failed: ${firstLine}`;
  if (verb === 'stop') return declined('unit-failed', reason, `Run ${systemctl(unit, 'status', unit.name).join(' ')}.`);
  const journal = await runSystemProgram([...journalctl(unit), '--quiet', '--output=cat', '--lines', SHOWN_LINES]);
  const remedy = `Correct the cause that ${journalctl(unit).join(' ')} shows; systemd keeps trying meanwhile.`;
  const lastOutput = journal.out.split('\n').filter((line) => line !== '');
  return { ok: false, refusal: { code: 'daemon-start-failed', reason, remedy, detail: { lastOutput } } };
}
