import { constants, existsSync } from 'node:fs';
import { access, readFile, realpath } from 'node:fs/promises';
import type { HaproxySettings } from '@idunn/config';
import type { Timers } from '@idunn/kernel';
import type { DriverTrial } from '@idunn/system';
import { runProxy } from '../proxies/program.ts';
import { Master } from './master.ts';

const PROVES = 'which member it serves and which one answered; it holds requests, and counts the open ones';

export async function tryHaproxy(settings: HaproxySettings, timers: Timers): Promise<DriverTrial> {
  const { program, socket, directory } = settings;
  const unusable = (because: string, remedy: string): DriverTrial => ({ kind: 'unusable', because, remedy });
  if (!existsSync(program)) {
    const remedy = 'Install HAProxy (apt install haproxy), or name its program as haproxy.program in fleet.toml.';
    return { kind: 'missing', because: `${program} is not there.`, remedy };
  }
  const { ok, said } = await runProxy(settings, '-vv');
  if (!ok) return unusable(`${said}.`, 'Set haproxy.program in fleet.toml to a HAProxy that only root can change.');
  const [, major = 0, minor = 0] = /version (\d+)\.(\d+)/.exec(said)?.map(Number) ?? [];
  if (major * 100 + minor < 206 || !said.includes('+LUA')) {
    return unusable(
      `${program} is older than 2.6, or built without Lua.`,
      'Install HAProxy 2.6 or newer with Lua, as Debian’s.',
    );
  }
  const include =
    `Run mkdir -p ${directory}, put EXTRAOPTS="-S ${socket} -f ${directory}" into /etc/default/haproxy, ` +
    'and run systemctl restart haproxy.';
  const processes = await new Master(socket, timers).processes();
  if (!processes.ok) return unusable(processes.refusal.reason, processes.refusal.remedy);
  if (!(await reads(processes.value.master, directory)))
    return unusable(`HAProxy does not read ${directory}.`, include);
  const isWritable = await access(directory, constants.W_OK).then(
    () => true,
    () => false,
  );
  if (!isWritable) return unusable(`${directory} cannot be written.`, `Give ${directory} to the user that runs Idunn.`);
  return { kind: 'usable', version: processes.value.version, proves: PROVES };
}

/** Whether HAProxy reads this directory. If its arguments are hidden, assume so: the first reload will show. */
async function reads(master: number, directory: string): Promise<boolean> {
  const words = (await readFile(`/proc/${master}/cmdline`, 'utf8').catch(() => '')).split('\0');
  const real = (path: string): Promise<string | null> => realpath(path).catch(() => null);
  const wanted = await real(directory);
  if (wanted === null || !words.includes('-S')) return wanted !== null;
  return (await Promise.all(words.map(real))).includes(wanted);
}
