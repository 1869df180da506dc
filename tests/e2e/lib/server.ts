import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { chmod, copyFile, cp, mkdir, mkdtemp, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Ran, Scope } from './fleet.ts';
import { until } from './until.ts';

const run = promisify(execFile);
const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const BUNDLE = dirname(process.env['IDUNN_E2E_COMMAND'] ?? join(ROOT, 'node_modules/.cache/command/idunn.js'));
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** Where systemd keeps track of processes: version 1 beside version 2, or version 2 alone. */
const HIERARCHIES = ['/sys/fs/cgroup/systemd', '/sys/fs/cgroup/unified', '/sys/fs/cgroup'].filter((path) =>
  existsSync(join(path, 'cgroup.procs')),
);

/** Why no server can be booted here; `false` when one can. */
export const NO_SERVER = whyNot();

export interface ServerOptions {
  /** Directories of this machine that the server sees at the same path, and may write. Its `/tmp` is its own. */
  readonly shared?: readonly string[];
  /**
   * `shared`, the default: its loopback is this machine's, so its programs must listen there. `own`: nothing else.
   * A function gives the path of a network namespace for each boot.
   */
  readonly network?: 'shared' | 'own' | (() => Promise<string>);
  /** Directories of this machine that the server has as its own, by their path there: for what memory cannot hold. */
  readonly volumes?: Readonly<Record<string, string>>;
  readonly hostname?: string;
  /** `2`, the default, as on today's distributions; `as-here` may be version 1 beside it. */
  readonly controlGroups?: 2 | 'as-here';
  /** It may run containers of its own. They can have no limits there. */
  readonly containers?: true;
  /** `false`: without the `idunn` command. */
  readonly idunn?: boolean;
  /** A root of its own instead of this machine's files. It stays unchanged, and the server does not see this clone. */
  readonly root?: string;
  /** Further control groups for all that it starts, such as one with a memory limit. */
  readonly groups?: readonly string[];
}

export interface Session {
  /** Root, unless another user is named. No login: `runuser --login` or `su -` makes one. */
  readonly user?: string;
  readonly directory?: string;
  readonly environment?: Readonly<Record<string, string>>;
  readonly input?: string;
}

/**
 * A booted systemd machine over this machine's files. What it writes stays on a disk of its own, over reboots. All its
 * users can read this clone at its usual path, wherever the clone lies.
 */
export interface Server {
  /** Runs a program there to its end. */
  run(argv: readonly string[], session?: Session): Promise<Ran>;
  /** Runs shell lines there and answers their output; rejects if one fails. */
  sh(lines: string, session?: Session): Promise<string>;
  /** The words that run a program there, for a caller that spawns it itself. */
  words(argv: readonly string[], session?: Session): readonly [string, ...string[]];
  /** Where this machine sees a path of the server, until the next boot. */
  path(path: string): string;
  /** Shuts down in order, or ends every process at once, and boots again. */
  reboot(how?: 'orderly' | 'power-cut'): Promise<void>;
  /** Ends every process at once. `reboot` turns it on again. */
  powerOff(): Promise<void>;
  /** Stops or continues all of its processes, as a hypervisor does. */
  freeze(isFrozen: boolean): Promise<void>;
}

/** Boots a server with the bundled command installed. It ends with the scope, and its disk with it. */
export async function bootServer(scope: Pick<Scope, 'after'>, options: ServerOptions = {}): Promise<Server> {
  const ends = new AsyncDisposableStack();
  scope.after(() => ends.disposeAsync());
  const disk = await makeDisk(ends, options.root);
  if (options.idunn !== false) await install(disk);
  if (options.hostname !== undefined) await writeFile(join(disk, 'etc/hostname'), `${options.hostname}\n`);
  let booted = await boot(disk, options);
  ends.defer(() => booted.end('power-cut'));

  const words: Server['words'] = (argv, { user = 'root', directory = '/', environment = {} } = {}) => {
    const enter = ['-t', String(booted.leader), '-m', '-u', '-i', '-n', '-p', '-C', '--root', '--wd', '--'];
    const variables = Object.entries({ PATH, LANG: 'C.UTF-8', HOME: '/root', ...environment });
    const env = ['env', '-i', '-C', directory, ...variables.map(([name, value]) => `${name}=${value}`)];
    // Into the server's control groups too, or its systemd would neither see nor end the program.
    const login = ['sh', '-c', JOIN_GROUPS, 'sh', ...HIERARCHIES.map((path) => groupOf(path, disk, 'payload/login'))];
    const become = user === 'root' ? [] : ['runuser', '-u', user, '--'];
    return ['env', ...login, '--', 'nsenter', ...enter, ...env, ...become, ...argv];
  };
  const server: Server = {
    words,
    path: (path) => join(`/proc/${booted.leader}/root`, path),
    run: (argv, session) => execute(words(argv, session), session?.input ?? ''),
    async sh(lines, session) {
      const { code, out, err } = await server.run(['bash', '--norc', '-euo', 'pipefail', '-c', lines], session);
      if (code !== 0) throw new Error(`${lines}\nended with ${code}:\n${out}${err}`);
      return out;
    },
    async reboot(how = 'orderly') {
      await booted.end(how);
      booted = await boot(disk, options);
      await running(server);
    },
    powerOff: () => booted.end('power-cut'),
    freeze: (isFrozen) => freeze(disk, isFrozen),
  };
  await running(server);
  return server;
}

/** Moves itself into each group that is named before `--`, then becomes the rest. */
const JOIN_GROUPS =
  'while [ "$1" != -- ]; do mkdir -p "$1"; echo $$ > "$1/cgroup.procs"; shift; done; shift; exec "$@"';

/** Each server has groups of its own: two systemds in one would end each other's services. */
const groupOf = (hierarchy: string, disk: string, below = ''): string =>
  join(hierarchy, basename(dirname(disk)), below);

async function makeDisk(ends: AsyncDisposableStack, root: string | undefined): Promise<string> {
  const memory = ends.adopt(await mkdtemp('/tmp/iserver-'), (path) => rm(path, { recursive: true }));
  // A layer cannot lie within the one below it. Over another root it stays on disk, and so counts as no memory.
  await run(
    'mount',
    root === undefined ? ['-t', 'tmpfs', '-o', 'mode=700', 'tmpfs', memory] : ['--bind', memory, memory],
  );
  ends.defer(async () => void (await run('umount', ['--recursive', '--lazy', memory])));
  for (const name of ['upper', 'work', 'disk']) await mkdir(join(memory, name), { mode: 0o755 });
  const disk = join(memory, 'disk');
  const layers = `lowerdir=${root ?? '/'},upperdir=${memory}/upper,workdir=${memory}/work,redirect_dir=on`;
  await run('mount', ['-t', 'overlay', '-o', layers, 'overlay', disk]);

  // Bare: none of the services that this machine has enabled.
  const units = join(disk, 'etc/systemd/system');
  if (root === undefined) await rm(units, { recursive: true, force: true });
  await mkdir(join(units, 'sysinit.target.wants'), { recursive: true });
  await symlink('/dev/null', join(units, 'console-getty.service'));
  await writeFile(join(units, 'run-proc.mount'), WHOLE_PROC);
  await symlink('../run-proc.mount', join(units, 'sysinit.target.wants/run-proc.mount'));
  await writeFile(join(disk, 'etc/machine-id'), `${crypto.randomUUID().replaceAll('-', '')}\n`);
  if (root === undefined) await openWayToClone(disk);
  return disk;
}

/** The clone may lie below a directory that only root can enter. The modes change on the server's disk alone. */
async function openWayToClone(disk: string): Promise<void> {
  for (let above = dirname(ROOT); above !== '/'; above = dirname(above)) {
    const status = await stat(join(disk, above)).catch(() => null);
    if (status !== null) await chmod(join(disk, above), status.mode | 0o011);
  }
}

/** The kernel lets a sandbox mount /proc only while one is wholly visible, and a container's is partly covered. */
const WHOLE_PROC = '[Unit]\nDefaultDependencies=no\n[Mount]\nWhat=proc\nWhere=/run/proc\nType=proc\n';

/** Lays the bundled command out as `npm install --global` does. */
async function install(disk: string): Promise<void> {
  await layOutPackage(join(disk, 'usr/local/lib/node_modules/idunn'));
  await symlink('../lib/node_modules/idunn/bin/idunn', join(disk, 'usr/local/bin/idunn'));
}

/** The bundled command as a whole package, with its Node. */
export async function layOutPackage(home: string): Promise<void> {
  await cp(BUNDLE, join(home, 'dist'), { recursive: true });
  const node = `node_modules/node-linux-${process.arch}`;
  for (const [from, to] of [
    ['bin/idunn', 'bin/idunn'],
    ['package.json', 'package.json'],
    [`${node}/package.json`, `dist/${node}/package.json`],
    [`${node}/bin/node`, `dist/${node}/bin/node`],
  ] as const) {
    await mkdir(dirname(join(home, to)), { recursive: true });
    await copyFile(join(ROOT, from), join(home, to));
  }
  await chmod(join(home, 'bin/idunn'), 0o755);
}

interface Booted {
  /** The server's first process. */
  readonly leader: number;
  end(how: 'orderly' | 'power-cut'): Promise<void>;
}

async function boot(disk: string, options: ServerOptions): Promise<Booted> {
  const { shared = [], volumes = {}, network, hostname, controlGroups = 2 } = options;
  const groups = HIERARCHIES.map((path) => groupOf(path, disk));
  const nspawn = [
    ...'systemd-nspawn --quiet --register=no --keep-unit --kill-signal=SIGRTMIN+3 --console=pipe'.split(' '),
    `--directory=${disk}`,
    `--machine=${basename(dirname(disk))}`,
    '--link-journal=no',
    '--resolv-conf=off',
    // A sandbox of root's brings up a loopback of its own.
    '--capability=CAP_NET_ADMIN',
    // A runtime filters a container's devices with `bpf`, and gives it a keyring with the other two calls.
    ...(options.containers ? ['--system-call-filter=bpf add_key keyctl'] : []),
    ...(network === 'own' ? ['--private-network'] : []),
    ...(typeof network === 'function' ? [`--network-namespace-path=${await network()}`] : []),
    ...(hostname === undefined ? [] : [`--hostname=${hostname}`]),
    // The disk lacks a clone that is on another file system, and the server's own /tmp covers one below /tmp.
    ...(options.root === undefined ? [`--bind-ro=${ROOT}`] : []),
    ...Object.entries(volumes).map(([there, here]) => `--bind=${here}:${there}`),
    ...shared.map((path) => `--bind=${path}`),
    '/lib/systemd/systemd',
    '--unit=multi-user.target',
  ];
  const container = spawn('sh', ['-c', JOIN_GROUPS, 'sh', ...groups, ...(options.groups ?? []), '--', ...nspawn], {
    env: {
      PATH,
      ...(controlGroups === 2 ? { SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1' } : {}),
      // Docker turns forwarding on, which it may do only in the server's own network namespace.
      ...(options.containers && typeof network === 'function' ? { SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'network' } : {}),
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const ended = once(container, 'exit');
  let told = '';
  for (const stream of [container.stdout, container.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      told = (told + text).slice(-4_096);
    });
  }
  const leader = Number(
    await until(
      () => {
        if (container.exitCode !== null) throw new Error(`the server did not boot: ${told}`);
        const children = readText(`/proc/${container.pid}/task/${container.pid}/children`).split(' ');
        return children.find((pid) => readText(`/proc/${pid}/comm`) === 'systemd\n');
      },
      (pid) => pid !== undefined,
    ),
  );
  return {
    leader,
    async end(how) {
      if (container.exitCode !== null || container.signalCode !== null) return;
      if (how === 'orderly') container.kill('SIGTERM');
      else process.kill(leader, 'SIGKILL');
      // A frozen container would never see its end.
      await freeze(disk, false);
      await ended;
      for (const group of groups) await execute(['find', group, '-depth', '-type', 'd', '-delete'], '');
    },
  };
}

async function freeze(disk: string, isFrozen: boolean): Promise<void> {
  const file = HIERARCHIES.map((path) => groupOf(path, disk, 'cgroup.freeze')).find((one) => existsSync(one));
  if (file !== undefined) await writeFile(file, isFrozen ? '1' : '0');
  else if (isFrozen) throw new Error('the server has no control group that can be frozen');
}

async function running(server: Server): Promise<void> {
  await until(
    () => server.run(['systemctl', 'is-system-running', '--wait']),
    ({ out }) => /^(?:running|degraded)$/m.test(out),
  );
}

function execute([program, ...words]: readonly [string, ...string[]], input: string): Promise<Ran> {
  return new Promise((resolve) => {
    const child = execFile(program, words, { maxBuffer: 64 * 1024 * 1024 }, (error, out, err) =>
      resolve({ code: error === null ? 0 : typeof error.code === 'number' ? error.code : 255, out, err }),
    );
    // A program that reads nothing may have ended before its input is written.
    child.stdin?.on('error', () => undefined).end(input);
  });
}

function whyNot(): string | false {
  if (process.geteuid?.() !== 0) return 'only root can boot a container';
  const needed = ['/usr/bin/systemd-nspawn', '/lib/systemd/systemd', '/usr/bin/nsenter', '/usr/bin/dbus-daemon'];
  const missing = needed.find((file) => !existsSync(file));
  return missing === undefined ? false : `${missing} is not installed`;
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
