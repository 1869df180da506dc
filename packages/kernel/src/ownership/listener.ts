import { readlinkSync } from 'node:fs';
import { open, readdir, readFile, readlink } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import { ON_WINDOWS } from '../system/platform.ts';
import { statFields } from './process.ts';
import { sharedRead } from './shared-read.ts';
import { askForListeners, type ListeningSocket } from './socket-diagnostics.ts';
import { windowsListener } from './windows-process.ts';

/** A socket among the descriptors of a process. */
export interface HeldSocket {
  /** `/proc/PID/fd/N`. */
  readonly descriptor: string;
  /** The link's target for as long as the process holds the socket. */
  readonly socket: string;
}

/** Which process accepts connections on a program's port. */
export type Listener =
  /** `held` is `null` if the kernel hides the program's descriptors, and only the socket's user is known. */
  | { readonly kind: 'own'; readonly held: HeldSocket | null }
  /** A process that this program did not start. `who` describes it. */
  | { readonly kind: 'other'; readonly who: string }
  /** /proc shows no listener. */
  | { readonly kind: 'unknown' };

/** The program that should listen: its first process, and the activation id that all its processes carry. */
export interface ExpectedListener {
  readonly pid: number;
  readonly activation: string;
}

/**
 * Addresses that accept a connection to 127.0.0.1, in the kernel's order: the exact address before the wildcard, then
 * IPv4 before IPv6.
 */
const TAKES_LOOPBACK = [/^0100007F$/, /^0{16}FFFF00000100007F$/, /^0{8}$/, /^0{16}(?:FFFF|0000)0{12}$/];
/** The state in a row's fourth field that marks a listening socket. */
const LISTENS = '0A';
/** The limit on processes between a program's first process and the one that listens. */
const ANCESTORS_LIMIT = 64;
/** How many descriptors are checked in one turn of the event loop. */
const DESCRIPTORS_PER_TURN = 64;

/**
 * Checks that the socket listening on a port of 127.0.0.1 belongs to the program. Another process may have taken the
 * port since it was picked (I5, I7). The socket counts as the program's if its first process or a descendant holds it.
 * So does a socket of a process of the same user that carries its activation id or is in its control group.
 */
export async function listenerOf(program: ExpectedListener, port: number): Promise<Listener> {
  if (ON_WINDOWS) return windowsListener(program, port);
  const onPort = await listeningOn(port);
  const bestAddress = TAKES_LOOPBACK.find((pattern) => onPort.some(({ address }) => pattern.test(address)));
  if (bestAddress === undefined) return { kind: 'unknown' };
  const sockets = onPort.filter(({ address }) => bestAddress.test(address));
  const heldByMain = await socketAmong(program.pid, sockets);
  if (heldByMain !== null) return { kind: 'own', held: heldByMain };

  const uid = await userOf(program.pid);
  const mayBecome = await usersOpenTo(program.pid, uid);
  const foreign = sockets.find((socket) => !mayBecome(socket.uid));
  if (foreign !== undefined) return { kind: 'other', who: `a process of user ${foreign.uid}` };

  let foreignPid: number | null = null;
  const family = await familyOf(program.pid);
  for (const pid of new Set([...family.slice(1), ...(await processes())])) {
    const held = await socketAmong(pid, sockets);
    if (held === null) continue;
    if (await belongs(pid, program)) return { kind: 'own', held };
    foreignPid = pid;
  }
  if (foreignPid !== null) return { kind: 'other', who: `process ${foreignPid}, which is not part of the program` };

  // No visible process has the socket. Accept it if its user matches and the kernel hides one of the program's
  // processes.
  const isOfUser = sockets.every((socket) => socket.uid === uid);
  return isOfUser && (await Promise.all(family.map(isHidden))).includes(true)
    ? { kind: 'own', held: null }
    : { kind: 'unknown' };
}

/** The sockets that listen on a port, at any address. */
export const listeningOn = async (port: number): Promise<readonly ListeningSocket[]> =>
  askForListeners(port) ?? (await listedInProc()).filter((socket) => socket.port === port);

export const listedInProc = sharedRead(
  async (): Promise<readonly ListeningSocket[]> => (await Promise.all(['tcp', 'tcp6'].map(listeningIn))).flat(),
);

/** Stops at the first connection: the kernel lists listeners first, and 100,000 connections may follow. */
async function listeningIn(table: string): Promise<readonly ListeningSocket[]> {
  await using file = await open(`/proc/net/${table}`).catch(() => null);
  const listeners: ListeningSocket[] = [];
  for await (const row of file?.readLines({ autoClose: false }) ?? []) {
    const [number, local = '', , state, , , , uid, , inode] = row.trim().split(/\s+/);
    if (number === 'sl') continue;
    if (state !== LISTENS) break;
    const [address = '', port = ''] = local.split(':');
    listeners.push({ socket: `socket:[${inode}]`, address, port: Number.parseInt(port, 16), uid: Number(uid) });
  }
  return listeners;
}

/** Returns one of these sockets that the process holds, or `null`. */
export async function socketAmong(
  pid: number,
  sockets: readonly { readonly socket: string }[],
): Promise<HeldSocket | null> {
  if (sockets.length === 0) return null;
  const numbers = (await readdir(`/proc/${pid}/fd`).catch(() => [])).map(Number);
  // Check low descriptors first, because a listener is opened before its connections.
  for (const [at, number] of numbers.sort((one, other) => one - other).entries()) {
    if (at % DESCRIPTORS_PER_TURN === DESCRIPTORS_PER_TURN - 1) await setImmediate();
    const descriptor = `/proc/${pid}/fd/${number}`;
    const socket = linkOf(descriptor);
    if (sockets.some((candidate) => candidate.socket === socket)) return { descriptor, socket };
  }
  return null;
}

/** Whether the process still holds that very socket. */
export const isStillHeld = ({ descriptor, socket }: HeldSocket): boolean => linkOf(descriptor) === socket;

/** Synchronous, because the kernel serves this from memory. Returns an empty string once the descriptor is closed. */
function linkOf(descriptor: string): string {
  try {
    return readlinkSync(descriptor);
  } catch {
    return '';
  }
}

async function belongs(pid: number, program: ExpectedListener): Promise<boolean> {
  let ancestor = pid;
  for (let steps = 0; steps < ANCESTORS_LIMIT && ancestor > 1; steps += 1) {
    if (ancestor === program.pid) return true;
    ancestor = await parentOf(ancestor);
  }
  // The user must match first, because anybody can put an activation's id into their environment.
  if ((await userOf(pid)) !== (await userOf(program.pid))) return false;
  const environment = await readOrEmpty(`/proc/${pid}/environ`);
  if (environment.split('\0').includes(`IDUNN_ACTIVATION=${program.activation}`)) return true;
  const group = await readOrEmpty(`/proc/${program.pid}/cgroup`);
  const isGrouped = group !== '' && group !== (await readOrEmpty('/proc/self/cgroup'));
  return isGrouped && group === (await readOrEmpty(`/proc/${pid}/cgroup`));
}

/**
 * Whether the kernel hides the process: it is not dumpable, or it belongs to another user and we are root without
 * `CAP_SYS_PTRACE`.
 */
const isHidden = (pid: number): Promise<boolean> =>
  readlink(`/proc/${pid}/exe`).then(
    () => false,
    (error: NodeJS.ErrnoException) => error.code === 'EACCES',
  );

/** Returns `NaN`, which equals no uid, if the process has exited. */
const userOf = async (pid: number): Promise<number> =>
  Number(/^Uid:\s+(\d+)/m.exec(await readOrEmpty(`/proc/${pid}/status`))?.[1]);

/**
 * Returns a test for the users whose processes this one can start. Root can start any, the root of a user namespace
 * those in its ranges, and any other user only its own.
 */
async function usersOpenTo(pid: number, uid: number): Promise<(other: number) => boolean> {
  if (uid === 0) return () => true;
  const map = await readOrEmpty(`/proc/${pid}/uid_map`);
  // Ignore the map if the process is in our own namespace. It then lists the parent namespace's ids, not ours.
  const rows = map === (await readOrEmpty('/proc/self/uid_map')) ? [] : [...map.matchAll(/(\d+) +(\d+) +(\d+)/g)];
  const ranges = rows.map(([, inside, first, count]) => ({ inside, first: Number(first), count: Number(count) }));
  if (!ranges.some(({ inside, first }) => inside === '0' && first === uid)) return (other) => other === uid;
  return (other) => ranges.some(({ first, count }) => first <= other && other < first + count);
}

const parentOf = async (pid: number): Promise<number> =>
  Number(statFields(await readOrEmpty(`/proc/${pid}/stat`))[1] ?? 0);

/** A process and the descendants that the kernel lists. These are the most likely listeners. */
async function familyOf(first: number): Promise<readonly number[]> {
  const family = new Set([first]);
  for (const pid of family) {
    for (const [child] of (await readOrEmpty(`/proc/${pid}/task/${pid}/children`)).matchAll(/\d+/g))
      family.add(Number(child));
  }
  return [...family];
}

const processes = async (): Promise<readonly number[]> => (await readdir('/proc')).map(Number).filter(Number.isInteger);

/** Returns an empty string if the process has exited or we may not read it. */
const readOrEmpty = (file: string): Promise<string> => readFile(file, 'latin1').catch(() => '');
