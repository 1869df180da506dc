import { chmod, mkdir, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { replaceFile } from '@idunn/kernel';
import { runToEnd } from '@idunn/kernel/programs';
import type { InstallEnvironment } from '../../system/context.ts';
import { listOf } from '../fitness.ts';
import { commandOf, type Properties, systemctlOf, type UnitName } from '../service.ts';

/**
 * Runs a program in its own session, because Ctrl-C and a hang-up reach the terminal's whole process group. On failure,
 * throws with its error output.
 */
async function runApart(name: string, program: string, argv: readonly string[]): Promise<string> {
  const { error, code, signal, stdout, stderr } = await runToEnd(program, argv, {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    limitBytes: Number.POSITIVE_INFINITY,
  });
  if (error === null) return stdout;
  if (error.errno !== undefined) throw error;
  throw new Error(`${name}: ${stderr.trim().replace(/\.$/, '') || `it ended with ${code ?? signal}`}`);
}

/** Runs a systemctl command against the unit's manager. */
export function systemctl(unit: UnitName, ...words: readonly string[]): Promise<string> {
  const argv = [...(unit.user ? ['--user'] : []), '--no-ask-password', '--no-pager', ...words];
  return runApart(`${systemctlOf(unit)} ${words[0]}`, 'systemctl', argv);
}

export async function show(unit: UnitName): Promise<Properties> {
  const properties: Record<string, string> = {};
  for (const line of (await systemctl(unit, 'show', '--', unit.name)).split('\n')) {
    const [, name, value = ''] = /^(\w+)=(.*)$/.exec(line) ?? [];
    if (name !== undefined) properties[name] = name in properties ? `${properties[name]}\n${value}` : value;
  }
  return properties;
}

/** This name sorts last, so that no other drop-in resets its condition. */
const DROP_IN = 'zz-idunn-adopted.conf';

export function dropInOf(environment: InstallEnvironment, { name, user }: UnitName): string {
  const configHome = environment.variable('XDG_CONFIG_HOME') ?? join(environment.home, '.config');
  return join(user ? join(configHome, 'systemd/user') : '/etc/systemd/system', `${name}.d`, DROP_IN);
}

export const isBarred = (properties: Properties): boolean =>
  listOf(properties, 'DropInPaths').some((path) => path.includes(`/${DROP_IN}`));

/**
 * Prevents every start of the unit, whether by a boot, a timer, another unit or a user. A mask cannot do that if the
 * unit's own file is in /etc. The running process is not affected.
 */
export async function bar(file: string, unit: UnitName, target: string): Promise<void> {
  const { KillMode } = await show(unit);
  const text = [
    `# Idunn runs this service as the target ${target}, so the data that this unit knows is out of date.`,
    `# Until the adoption is finished, ${commandOf(unit)} --back brings the data back and removes this file.`,
    '[Unit]',
    `ConditionPathExists=!${file.replaceAll('%', '%%')}`,
    'RefuseManualStart=yes',
    ...(KillMode === 'mixed' ? [] : ['[Service]', 'KillMode=control-group']),
  ];
  await mkdir(dirname(file), { recursive: true, mode: 0o755 });
  const written = await replaceFile(file, `${text.join('\n')}\n`);
  if (written.kind !== 'durable') throw new Error(`${file} cannot be written: ${written.because}`);
  await chmod(file, 0o644);
  await runApart('sync', 'sync', [dirname(dirname(file))]);
  await systemctl(unit, 'daemon-reload');
  if (!isBarred(await show(unit))) throw new Error(`systemd does not read ${file}`);
}

/** Undoes `bar`, so that the unit can start again. */
export async function lift(file: string, unit: UnitName): Promise<void> {
  for (const path of [file, `${file}.next`]) await rm(path, { force: true });
  // The directory stays if it holds the unit's own drop-ins.
  await rmdir(dirname(file)).catch(() => {});
  await runApart('sync', 'sync', ['-f', dirname(dirname(file))]);
  await systemctl(unit, 'daemon-reload');
}
