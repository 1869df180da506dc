import { readFile, readlink, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { settingsIn } from '../file-settings.ts';
import { dependentsOf, whyUnfit } from '../fitness.ts';
import type { Properties, Service, Setting, UnitName } from '../service.ts';
import { unsupported } from '../why.ts';
import { isDatabase } from './find-data.ts';
import { identityOf, listensOf, openFilesOf, processesIn } from './processes.ts';
import { show } from './systemd.ts';

/** Reads a unit and its processes. It changes nothing. */
export async function readService(unit: UnitName, properties: Properties): Promise<Answer<Service>> {
  const active: string[] = [];
  for (const name of dependentsOf(properties)) {
    if ((await show({ ...unit, name }))['ActiveState'] === 'active') active.push(name);
  }
  const unfit = whyUnfit(unit, properties, active);
  if (unfit !== null) return unfit;
  const main = `/proc/${properties['MainPID']}`;
  const pids = processesIn(properties['ControlGroup'] ?? '');
  const databases = new Set<string>();
  for (const { descriptor, path } of pids.flatMap(openFilesOf)) {
    if (!path.startsWith('/') || path.endsWith(' (deleted)') || !isDatabase(descriptor)) continue;
    if (identityOf(path) !== identityOf(descriptor)) {
      const reason = `${unit.name} sees ${path} through a mount of its own.`;
      return unsupported(reason, 'Keep the database at a path that PrivateTmp= and BindPaths= leave alone.');
    }
    databases.add(path);
  }
  const directory = await readlink(`${main}/cwd`);
  return answered({
    unit,
    properties,
    argv: commandOf((await readFile(`${main}/cmdline`, 'utf8')).replace(/\0+$/, '').split('\0'), properties),
    executable: (await readlink(`${main}/exe`)).replace(/ \(deleted\)$/, ''),
    directory,
    environment: await environmentOf(await readFile(`${main}/environ`, 'utf8'), properties, directory),
    listens: listensOf(pids),
    databases: [...databases].toSorted(),
  });
}

/**
 * The service's argv. The running process has the exact one, unless it replaced that with a title. Only then is the
 * unit's used, because systemd prints it joined by spaces.
 */
function commandOf(running: readonly string[], { ExecStart = '' }: Properties): readonly string[] {
  const declared = /argv\[\]=(.*?) ; ignore_errors=/.exec(ExecStart)?.[1]?.split(' ') ?? running;
  const isTitle = running.length === 1 && !running[0]?.startsWith('/');
  return isTitle ? declared : running;
}

/** Variables that systemd or a shell sets about itself, and those that Idunn reserves. */
const NOT_ITS_OWN = new RegExp(
  '^(?:INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_\\w+|NOTIFY_SOCKET|WATCHDOG_\\w+|MEMORY_PRESSURE_\\w+|MANAGERPID\\w*|' +
    '(?:RUNTIME|CREDENTIALS)_DIRECTORY|XDG_\\w+|DBUS_\\w+|LOGNAME|USER|SHELL|HOME|(?:OLD)?PWD|SHLVL|_|IDUNN_\\w+)$',
);

/**
 * The process's own variables take precedence. The files add those that a process title has overwritten, or that dotenv
 * loads.
 */
async function environmentOf(
  environ: string,
  properties: Properties,
  directory: string,
): Promise<Service['environment']> {
  const { EnvironmentFiles = '', Environment = '' } = properties;
  const settings = new Map<string, Setting>();
  const assign = (word: string): void => {
    const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)$/s.exec(word) ?? [];
    if (name === undefined) return;
    const { file = null, isPrivate = false } = settings.get(name) ?? {};
    settings.set(name, { value, file, isPrivate });
  };
  const load = async (file: string, format?: 'systemd'): Promise<void> => {
    const status = await stat(file).catch(() => null);
    if (status?.isFile() !== true) return;
    const isPrivate = (status.mode & 0o004) === 0;
    for (const [name, setting] of settingsIn(await readFile(file), format)) {
      settings.set(name, { ...setting, file, isPrivate });
    }
  };
  await load(join(directory, '.env'));
  for (const word of Environment.match(/"(?:\\.|[^"\\])*"|\S+/g) ?? []) {
    assign(word.startsWith('"') ? word.slice(1, -1).replaceAll(/\\(.)/g, '$1') : word);
  }
  for (const [, file = ''] of EnvironmentFiles.matchAll(/^(.*) \(ignore_errors=\w+\)$/gm)) await load(file, 'systemd');
  for (const word of environ.split('\0')) assign(word);
  return new Map([...settings].filter(([name]) => !NOT_ITS_OWN.test(name)));
}
