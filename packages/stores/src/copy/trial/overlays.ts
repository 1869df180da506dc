import { spawn } from 'node:child_process';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { libc } from '@idunn/kernel/ownership';
import { type MachineOverlayRequest, type MachineOverlays, NO_OVERLAYS } from '@idunn/system/sandbox/machine-overlays';
import { parseMounts } from '../../sqlite-lease/mounts.ts';
import type { Overlay } from '../copy-orders.ts';

const MOUNTER = new URL(import.meta.url.endsWith('.ts') ? './mounter.ts' : './mounter.js', import.meta.url);
// Both programs come with util-linux.
const UNSHARE = '/usr/bin/unshare';
const NSENTER = '/usr/bin/nsenter';
const MOUNTING_MS = 30_000;

const NOT_MOUNTED = 'The overlay for the rehearsal was not mounted';
/** `MNT_DETACH | UMOUNT_NOFOLLOW` */
export const DETACH = 10;

/** A copy whose large stores hold only what differs from the live state. */
export interface OverlaidCopy {
  readonly path: string;
  /** The state root. */
  readonly live: string;
  readonly overlays: readonly Overlay[];
  /** Called if mounting fails, so that the rehearsal can run again on a copy without overlays. */
  readonly onMountFailure?: (() => void) | undefined;
}

/** What the mounter is to mount. */
export interface OverlayRequest {
  readonly copy: OverlaidCopy | undefined;
  readonly machine?: MachineOverlayRequest;
}

export type MounterAnswer = { readonly machine: MachineOverlays } | { readonly error: string };

/** What keeps a program from the live state. With `nothing`, a link among the live files could lead it there. */
export type ConfinedBy = 'sandbox' | 'manager' | 'nothing';

const isRoot = (): boolean => process.getuid?.() === 0;

/**
 * Whether a program with this confinement can get overlays. A manager takes mounts only from the machine's own
 * namespace, where only root can make one.
 */
export function mayOverlay(confinement: ConfinedBy): boolean {
  if (confinement !== 'manager') return confinement === 'sandbox';
  // Each namespace has its own mount ids. Without ptrace rights, even root cannot read /proc/1/ns/mnt.
  const firstMountOf = (pid: string) => readFileSync(`/proc/${pid}/mountinfo`, 'utf8').split(' ', 1)[0];
  try {
    return isRoot() && firstMountOf('1') === firstMountOf('self');
  } catch {
    return false;
  }
}

/**
 * Runs a program while the copy's overlays are mounted. A sandbox starts behind the argv prefix `enter`, in a private
 * mount namespace that ends with its processes. For a manager, the mounter unmounts when the daemon ends (I6).
 * If the machine cannot be overlaid, the program runs all the same. Below `root`, the daemon sees the mounts too.
 */
export async function withOverlays<T>(
  request: OverlayRequest,
  confinement: ConfinedBy,
  run: (enter: readonly string[], machine: MachineOverlays, root: string) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const isRequired = request.copy !== undefined && request.copy.overlays.length > 0;
  const without = async (because: string): Promise<Outcome<T>> =>
    isRequired ? notMounted(request, because) : run([], NO_OVERLAYS, '');
  if (!isRequired && request.machine === undefined) return run([], NO_OVERLAYS, '');
  if (!mayOverlay(confinement)) return without('the program would not be confined');
  const users = isRoot() ? [] : ['--user', '--map-current-user', '--keep-caps'];
  const unshare = confinement === 'sandbox' ? [UNSHARE, ...users, '--mount', '--propagation=slave', '--'] : [];
  const file = fileURLToPath(MOUNTER);
  const node = [process.execPath, '--no-warnings', ...(file.endsWith('.ts') ? ['--conditions=source'] : []), file];
  const [program = '', ...words] = [...unshare, ...node];
  const mounter = spawn(program, words, { cwd: '/', env: {}, detached: true, stdio: ['pipe', 'pipe', 'ignore'] });
  const ended = new Promise((resolve) => void mounter.once('close', resolve).on('error', resolve));
  try {
    mounter.stdin.on('error', () => {}).write(`${JSON.stringify(request)}\n`);
    const overdue = AbortSignal.timeout(MOUNTING_MS);
    const lines = createInterface({ input: mounter.stdout, signal: overdue });
    const { value: line } = await lines[Symbol.asyncIterator]().next();
    // A slow machine is no reason for a weaker sandbox.
    if (overdue.aborted) {
      mounter.kill('SIGKILL');
      request.copy?.onMountFailure?.();
      const reason = `${NOT_MOUNTED}: a file system did not answer in ${MOUNTING_MS / 1_000} s.`;
      const remedy = 'The app is not at fault. If df hangs too, repair or unmount that file system. Then try again.';
      return refused(refusal('sandbox-not-makeable', reason, { remedy }));
    }
    if (line === undefined) return await without('no mount namespace was made');
    const answer = JSON.parse(line) as MounterAnswer;
    if ('error' in answer) return notMounted(request, answer.error);
    const user = isRoot() ? [] : ['--user', '--preserve-credentials'];
    const enter = confinement === 'sandbox' ? [NSENTER, `--target=${mounter.pid}`, '--mount', ...user, '--'] : [];
    return await run(enter, answer.machine, `/proc/${mounter.pid}/root`);
  } finally {
    mounter.stdin.destroy();
    await ended;
  }
}

/** Runs `read` with a path at which the copy looks as it does to its programs. */
export function throughOverlays<T>(copy: OverlaidCopy, read: (path: string) => Promise<T>): Promise<Outcome<T>> {
  // A failure here is no reason to rehearse again.
  const request = { copy: { ...copy, onMountFailure: undefined } };
  return withOverlays(request, 'sandbox', async (_enter, _machine, root) => ok(await read(root + copy.path)));
}

function notMounted({ copy }: OverlayRequest, because: string): Outcome<never> {
  copy?.onMountFailure?.();
  return refused(refusal('rehearsal-failed', `${NOT_MOUNTED}: ${because}.`));
}

/** The type of the file system at each mount point. */
export const fileSystems = (): ReadonlyMap<string, string> =>
  new Map(parseMounts(readFileSync('/proc/self/mountinfo', 'utf8')).map(({ point, kind }) => [point, kind]));

/** The mount points below a directory. */
export function mountsBelow(directory: string): readonly string[] {
  if (process.platform !== 'linux' || !existsSync(directory)) return [];
  const real = realpathSync(directory);
  const points = parseMounts(readFileSync('/proc/self/mountinfo', 'utf8')).map(({ point }) => point);
  return points.filter((point) => point.startsWith(`${real}/`));
}

/** Unmounts the overlays of a mounter that was killed together with its daemon. */
export function unmountBelow(directory: string): void {
  if (isRoot()) for (const point of mountsBelow(directory)) libc()?.umount2(point, DETACH);
}
