import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { GUEST_TOOLS } from '../../../scripts/lib/guest-tools.mjs';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { layOutPackage } from '../../../tests/e2e/lib/server.ts';

const MISSING = [
  join(GUEST_TOOLS, 'usr/bin/linux.uml'),
  ...['bwrap', 'curl', 'dbus-daemon', 'python3', 'setfacl', 'sqlite3', 'systemctl'].map((name) => `/usr/bin/${name}`),
  ...['insmod', 'mkfs.ext4'].map((name) => `/usr/sbin/${name}`),
].find((program) => !existsSync(program));

/** Why no guest can be booted here; `false` when one can. */
export const NO_GUEST: string | false =
  (process.geteuid?.() !== 0 && 'only root can make the guest’s disk') ||
  (MISSING !== undefined && `${MISSING} is not installed`);

/** What the guest takes from this machine's `/etc`. */
const SETTINGS = ['alternatives', 'ld.so.cache', 'login.defs', 'nsswitch.conf', 'os-release', 'pam.d'];
const KERNEL = [
  '/tools/usr/bin/linux.uml mem=2G quiet uml_dir=/dev/shm hostname=guest security=apparmor',
  'rootfstype=hostfs ubda=/disk.img init=/guest/boot.sh con=null ssl=null con0=null,fd:2 con1=fd:0,fd:1',
].flatMap((line) => line.split(' '));

export interface ScriptResult {
  readonly code: number;
  readonly output: string;
}

/** Runs shell lines as the guest's root, until one fails. It takes one call at a time. */
export type Guest = (script: string) => Promise<ScriptResult>;

/** Boots User-mode Linux with systemd, this machine's `/usr` and the bundled command. It ends with the scope. */
export async function bootGuest(scope: Pick<Scope, 'after'>): Promise<Guest> {
  const argv = [...confinement(await makeDisk(scope)), ...onOneCore(), ...KERNEL];
  const kernel = spawn('/usr/bin/bwrap', argv, { env: { HOME: '/' } });
  const closed = once(kernel, 'close');
  scope.after(async () => {
    kernel.kill('SIGKILL');
    await closed;
  });
  kernel.stderr.pipe(process.stderr);
  const lines = createInterface({ input: kernel.stdout })[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const line = await lines.next();
    if (line.done) throw new Error('The guest has ended. Its console is above.');
    return line.value;
  };
  while ((await nextLine()) !== 'ready');
  return async (script) => {
    kernel.stdin.write(`${Buffer.from(script).toString('base64')}\n`);
    const [code, output = ''] = (await nextLine()).split(' ');
    return { code: Number(code), output: Buffer.from(output, 'base64').toString() };
  };
}

async function makeDisk(scope: Pick<Scope, 'after'>): Promise<string> {
  const directory = await mkdtemp('/tmp/iguest-');
  scope.after(() => rm(directory, { recursive: true }));
  const [files, disk] = [join(directory, 'files'), join(directory, 'disk.img')];
  await layOutPackage(join(files, 'usr/local/lib/idunn'));
  await mkdir(join(files, 'usr/local/bin'));
  await symlink('../lib/idunn/bin/idunn', join(files, 'usr/local/bin/idunn'));
  await promisify(execFile)('/usr/sbin/mkfs.ext4', ['-q', '-d', files, disk, '8G']);
  return disk;
}

/** The guest's kernel is a process here. It gets no network and no capability, and may write only its disk. */
const confinement = (disk: string): readonly string[] =>
  [
    ['--unshare-net', '--unshare-pid', '--unshare-ipc', '--die-with-parent', '--new-session', '--cap-drop', 'ALL'],
    ['--ro-bind', '/usr', '/usr', '--tmpfs', '/usr/local', '--dev', '/dev', '--dir', '/proc', '--dir', '/disk'],
    ...['bin', 'sbin', 'lib', 'lib64'].map((name) => ['--symlink', `usr/${name}`, `/${name}`]),
    ...SETTINGS.map((name) => ['--ro-bind', `/etc/${name}`, `/etc/${name}`]),
    ['--ro-bind', GUEST_TOOLS, '/tools', '--ro-bind', import.meta.dirname, '/guest', '--bind', disk, '/disk.img'],
  ].flat();

/** Each system call of the guest switches between two processes of this machine, which is slow across cores. */
function onOneCore(): readonly string[] {
  const [, core = '0'] = /^Cpus_allowed_list:.*?(\d+)$/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return ['/usr/bin/taskset', '--cpu-list', core];
}
