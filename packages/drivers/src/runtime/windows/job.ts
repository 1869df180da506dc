import type { ResourceLimits } from '@idunn/config';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import { jobName, kernel32, openJob, windowsCalls, windowsError, withHandle } from '@idunn/kernel/ownership';

const calls = windowsCalls('kernel32.dll', {
  CreateJobObjectW: 'intptr (void *, str16)',
  QueryInformationJobObject: 'int (intptr, int, void *, uint32, void *)',
  SetInformationJobObject: 'int (intptr, int, void *, uint32)',
  SetLastError: 'void (uint32)',
  TerminateJobObject: 'int (intptr, uint32)',
});

/** `JOBOBJECT_BASIC_ACCOUNTING_INFORMATION` and `JOBOBJECT_EXTENDED_LIMIT_INFORMATION`: class, size and offsets. */
const ACCOUNTING = { kind: 1, bytes: 48, active: 40 };
const LIMITS = { kind: 9, bytes: 144, flags: 16, processes: 40, memory: 120 };
const FLAG = { processes: 0x8, memory: 0x200, noCrashDialog: 0x400, breakaway: 0x1800, killOnClose: 0x2000 };
const ERROR_ALREADY_EXISTS = 183;
/** The exit code of a process that is ended with its job: that of SIGKILL in a shell. */
const KILLED = 137;

/**
 * Creates an activation's job object; `null` if it exists. No process can leave it. When its last handle closes,
 * Windows kills its processes and removes its name, so a job that cannot be found has no processes (I1, I10).
 */
export function createJob(activation: string, limits: Pick<ResourceLimits, 'memoryBytes' | 'processes'>) {
  const { GetLastError, CloseHandle } = kernel32();
  calls().SetLastError(0);
  const job = calls().CreateJobObjectW(null, jobName(activation));
  if (job === 0) throw windowsError('CreateJobObject');
  if (GetLastError() === ERROR_ALREADY_EXISTS) {
    CloseHandle(job);
    return null;
  }

  const { memoryBytes, processes } = limits;
  const limitFlags = (memoryBytes === null ? 0 : FLAG.memory) | (processes === null ? 0 : FLAG.processes);
  const information = Buffer.alloc(LIMITS.bytes);
  information.writeUInt32LE(FLAG.killOnClose | FLAG.noCrashDialog | limitFlags, LIMITS.flags);
  // Allow one more process for conhost.exe, which provides the program's hidden console.
  if (processes !== null) information.writeUInt32LE(processes + 1, LIMITS.processes);
  information.writeBigUInt64LE(BigInt(memoryBytes ?? 0), LIMITS.memory);
  if (calls().SetInformationJobObject(job, LIMITS.kind, information, LIMITS.bytes) !== 0) return job;
  const error = windowsError('SetInformationJobObject');
  CloseHandle(job);
  throw error;
}

function query(job: number, { kind, bytes }: { readonly kind: number; readonly bytes: number }): Buffer | null {
  const information = Buffer.alloc(bytes);
  return calls().QueryInformationJobObject(job, kind, information, bytes, null) === 0 ? null : information;
}

/** How many processes of an activation run; `absent` for none. */
export const activeProcesses = (activation: string): Evidence<number> => withHandle(openJob(activation), activeIn);

function activeIn(job: number): Evidence<number> {
  const active = query(job, ACCOUNTING)?.readUInt32LE(ACCOUNTING.active);
  if (active === undefined) return unknown(windowsError('QueryInformationJobObject').message);
  return active === 0 ? absent : seen(active);
}

export const endJob = (activation: string): void =>
  void withHandle(openJob(activation), (job) => seen(calls().TerminateJobObject(job, KILLED)));

/**
 * Whether this process is in a job that forbids breakaway and kills all members on close. Call it before the first
 * spawn: Node then enters its own job, and Windows reports only the innermost.
 */
export function isTrappedInJob(): boolean {
  const flags = query(0, LIMITS)?.readUInt32LE(LIMITS.flags) ?? 0;
  return (flags & FLAG.killOnClose) !== 0 && (flags & FLAG.breakaway) === 0;
}
