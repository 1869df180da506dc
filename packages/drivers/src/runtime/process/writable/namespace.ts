import { spawn } from 'node:child_process';
import { closeSync, constants, openSync, readlinkSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { CONFINED_ROOT, type Mount, sandboxCommand, whyUnable } from '@idunn/system';

/** From util-linux. It execs the next program, which keeps the pid, group and descriptors. */
export const NSENTER = '/usr/bin/nsenter';

/** How long bubblewrap may take to make its mounts, in milliseconds. */
const MAKING_MS = 30_000;

type Network = 'own' | number;

/** A mount namespace without processes. Open descriptors keep it alive until a program enters it. */
export interface Namespace extends Disposable {
  readonly descriptors: readonly number[];
  /**
   * The argv prefix that enters the namespace. A child that inherits the descriptors has them from number `first` on.
   * Without `first`, the process opens the daemon's descriptors through /proc.
   */
  words(first?: number): readonly string[];
}

/**
 * Creates a mount namespace with these mounts. Bubblewrap cannot run the program itself, because it would stay as
 * its parent and Idunn tracks the pid that it spawned. So bubblewrap runs only `cat`, until the namespace is opened.
 * With `network` it isolates: it has its own IPC, and a loopback of its own or the network of that pid.
 */
export async function openNamespace(
  bubblewrap: string,
  mounts: readonly Mount[],
  cwd: string,
  network?: Network,
): Promise<Outcome<Namespace>> {
  const [program, ...words] = sandboxCommand(bubblewrap, {
    namespaces: network === undefined ? [] : network === 'own' ? ['ipc', 'net'] : ['ipc'],
    capabilities: CONFINED_ROOT,
    mounts,
  });
  const holding = ['/bin/cat', '/proc/self/stat', '-'];
  const holder = spawn(program, [...words, ...holding], { cwd: '/', env: {}, timeout: MAKING_MS });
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
  const pathsOf = (): Readonly<Record<string, string>> => ({
    ...(network !== undefined && { net: `${network === 'own' ? pid : network}/ns/net`, ipc: `${pid}/ns/ipc` }),
    mount: `${pid}/ns/mnt`,
    wd: `${pid}/root${cwd}`,
    // Only for an ordinary user does bubblewrap make a user namespace.
    ...(readlinkSync(`/proc/${pid}/ns/user`) !== readlinkSync('/proc/self/ns/user') && { user: `${pid}/ns/user` }),
  });
  return holdOpen(pathsOf, network !== undefined);
}

/** The network namespace of a preview's process. */
export const networkOf = (pid: number): Outcome<Namespace> => holdOpen(() => ({ net: `${pid}/ns/net` }), true);

/** `pathsOf` gives a path below /proc for each option of `nsenter`, the network's first. */
function holdOpen(pathsOf: () => Readonly<Record<string, string>>, isForPreview: boolean): Outcome<Namespace> {
  const descriptors: number[] = [];
  const close = (): void => descriptors.splice(0).forEach((descriptor) => closeSync(descriptor));
  try {
    const entered = pathsOf();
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
    return isForPreview ? refused(unisolated(because)) : unavailable(because);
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
