import { spawn } from 'node:child_process';
import { closeSync, constants, openSync, readlinkSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { whyUnable } from '../../../system/sandbox/unable.ts';

/** From util-linux. It execs the next program, which keeps the pid, group and descriptors. */
export const NSENTER = '/usr/bin/nsenter';

/** How long bubblewrap may take to make its mounts, in milliseconds. */
const MAKING_MS = 30_000;

type Network = 'own' | number;

/** A mount namespace without processes. Open descriptors keep it alive until a program enters it. */
export interface Namespace extends Disposable {
  readonly descriptors: readonly number[];
  /** The argv prefix for a child that inherits the descriptors from `first` on. Any other process opens ours. */
  words(first?: number): readonly string[];
}

/**
 * Creates a mount namespace with these extra mounts. Bubblewrap cannot run the program itself, because it would stay as
 * its parent and Idunn tracks the pid that it spawned. So bubblewrap runs only `cat`, until the namespace is opened.
 * With `network` it isolates: it has only these mounts, and a loopback of its own or the network of that pid.
 */
export async function openNamespace(
  bubblewrap: string,
  mounts: readonly string[],
  cwd: string,
  network?: Network,
): Promise<Outcome<Namespace>> {
  const base = network === undefined ? ['--dev-bind', '/', '/'] : ['--unshare-ipc'];
  const words = [
    ...base,
    ...(network === 'own' ? ['--unshare-net'] : []),
    ...mounts,
    '--',
    '/bin/cat',
    '/proc/self/stat',
    '-',
  ];
  const holder = spawn(bubblewrap, words, { cwd: '/', env: {}, timeout: MAKING_MS });
  const failed = Promise.withResolvers<string>();
  holder.on('error', (error) => failed.resolve(error.message));
  void text(holder.stderr).then(failed.resolve, () => failed.resolve(''));
  try {
    for await (const line of createInterface(holder.stdout))
      return namespaceOf(Number.parseInt(line, 10), cwd, network);
    const { reason, remedy } = await whyUnable(bubblewrap, process.getuid?.() ?? 0, await failed.promise);
    return network === undefined ? unavailable(reason, { remedy }) : refused(unisolated(reason, remedy));
  } finally {
    holder.stdin.destroy();
  }
}

function namespaceOf(pid: number, cwd: string, network?: Network): Outcome<Namespace> {
  const descriptors: number[] = [];
  const close = (): void => descriptors.splice(0).forEach((descriptor) => closeSync(descriptor));
  try {
    // Only for an ordinary user does bubblewrap make a user namespace.
    const hasUsers = readlinkSync(`/proc/${pid}/ns/user`) !== readlinkSync('/proc/self/ns/user');
    const entered = {
      ...(network !== undefined && { net: `${network === 'own' ? pid : network}/ns/net`, ipc: `${pid}/ns/ipc` }),
      mount: `${pid}/ns/mnt`,
      wd: `${pid}/root${cwd}`,
      ...(hasUsers && { user: `${pid}/ns/user` }),
    };
    for (const path of Object.values(entered)) descriptors.push(openSync(`/proc/${path}`, constants.O_RDONLY));
    // A process that has just been spawned is still in the machine's network.
    if (readlinkSync(`/proc/self/fd/${descriptors[0]}`) === readlinkSync('/proc/self/ns/net')) {
      throw new Error('The service has not entered its own network yet');
    }
    const pathOf = (index: number, first?: number): string =>
      first === undefined ? `/proc/${process.pid}/fd/${descriptors[index]}` : `/proc/self/fd/${first + index}`;
    const words = (first?: number): readonly string[] => [
      NSENTER,
      ...Object.keys(entered).map((option, index) => `--${option}=${pathOf(index, first)}`),
      '--preserve-credentials',
      '--',
    ];
    return ok({ descriptors, words, [Symbol.dispose]: close });
  } catch (error) {
    close();
    const because = `${messageOf(error)}.`;
    return network === undefined ? unavailable(because) : refused(unisolated(because));
  }
}

export const unisolated = (because: string, remedy?: string): Refusal =>
  refusal(
    'isolation-unavailable',
    `A preview cannot be isolated here. ${because}`,
    remedy === undefined ? {} : { remedy },
  );

export const unavailable = (because: string, more: Partial<Pick<Refusal, 'remedy'>> = {}): Outcome<never> =>
  refused(refusal('writable-paths-unavailable', `Scratch paths and mounted stores cannot be made. ${because}`, more));
