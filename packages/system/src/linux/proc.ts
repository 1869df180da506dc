import { closeSync, openSync, readdirSync, readFileSync, readlinkSync, readSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { absent, type Evidence, isErrno, messageOf, seen, unknown } from '@idunn/kernel';

/** The fields of /proc/PID/stat that Idunn uses. */
export interface ProcessStat {
  /** `R`, `S`, `D`, `Z`, `X`, … */
  readonly state: string;
  readonly parent: number;
  /** Field 22, in clock ticks since boot, as decimal text. */
  readonly startTime: string;
  /** A thread of the kernel, which has no environment. */
  readonly isKernel?: true;
}

/** `PF_KTHREAD` among the flags in field 9. */
const KERNEL_THREAD = 0x20_00_00;

/** Parses a stat line. The command's name may contain anything, so fields are counted from the last parenthesis. */
export function parseStat(line: string): ProcessStat | null {
  const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
  const [state, parent] = fields;
  const startTime = fields[19];
  if (state === undefined || parent === undefined || startTime === undefined) return null;
  const stat = { state, parent: Number(parent), startTime };
  return (Number(fields[6]) & KERNEL_THREAD) === 0 ? stat : { ...stat, isKernel: true };
}

/** One reused buffer. A stat line is a name of at most 16 bytes and about fifty numbers. */
const statBytes = Buffer.alloc(4_096);

/** `absent` means only that /proc does not show the process. `vital` decides whether that proves anything. */
export function readStat(pid: number): Evidence<ProcessStat> {
  try {
    const stat = parseStat(readStatLine(pid));
    return stat === null ? unknown(`/proc/${pid}/stat has another form`) : seen(stat);
  } catch (error) {
    return isErrno(error, 'ENOENT', 'ESRCH') ? absent : unknown(`/proc/${pid}/stat: ${messageOf(error)}`);
  }
}

/**
 * One read without `fstat` or allocation, because this runs often for every process. The kernel returns the whole line
 * at once.
 */
function readStatLine(pid: number): string {
  const file = openSync(`/proc/${pid}/stat`, 'r');
  try {
    return statBytes.toString('latin1', 0, readSync(file, statBytes));
  } finally {
    closeSync(file);
  }
}

/** True while another thread than the leader is listed: a zombie with living threads is not gone. */
export function hasOtherThreads(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).some((task) => task !== String(pid));
  } catch {
    return false;
  }
}

/** Every process that /proc shows. */
export const processIds = (): readonly number[] =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);

/** The process's current argv. */
export async function readArgv(pid: number): Promise<readonly string[]> {
  const text = await readFile(`/proc/${pid}/cmdline`, 'utf8');
  return text === '' ? [] : text.replace(/\0$/, '').split('\0');
}

/** One variable of a process's initial environment; `null` if unset, `unreadable` if the environment cannot be read. */
export async function readEnvironment(
  pid: number,
  name: string,
): Promise<{ readonly value: string | null } | 'unreadable'> {
  try {
    const words = (await readFile(`/proc/${pid}/environ`, 'utf8')).split('\0');
    return { value: words.find((word) => word.startsWith(`${name}=`))?.slice(name.length + 1) ?? null };
  } catch {
    return 'unreadable';
  }
}

/** The uptime in the unit of process start times. The kernel's interface fixes that at 100 ticks per second. */
export const ticksSinceBoot = (): bigint =>
  BigInt(Math.floor(Number(readFileSync('/proc/uptime', 'latin1').split(' ')[0]) * 100));

/** The pid namespace that this process lives in, such as `pid:[4026531836]`. */
export const ownPidNamespace = (): string => readlinkSync('/proc/self/ns/pid');
