import { absent, type Evidence, seen, unknown } from '../evidence.ts';
import { windowsCalls } from './win32.ts';

export const kernel32 = windowsCalls('kernel32.dll', {
  CloseHandle: 'int (intptr)',
  GetLastError: 'uint32 ()',
  GetProcessTimes: 'int (intptr, void *, void *, void *, void *)',
  IsProcessInJob: 'int (intptr, intptr, void *)',
  OpenJobObjectW: 'intptr (uint32, int, str16)',
  OpenProcess: 'intptr (uint32, int, uint32)',
  WaitForSingleObject: 'uint32 (intptr, uint32)',
});
const network = windowsCalls('iphlpapi.dll', {
  GetExtendedTcpTable: 'uint32 (void *, void *, int, uint32, int, uint32)',
});

/** `SYNCHRONIZE` and `PROCESS_QUERY_LIMITED_INFORMATION`; `JOB_OBJECT_QUERY` and `JOB_OBJECT_TERMINATE`. */
const ACCESS = { process: 0x10_1000, job: 0xc };
const ERROR = { fileNotFound: 2, invalidParameter: 87 };
const WAIT_OBJECT_0 = 0;

export function creationTime(process: number): string {
  const [created, other] = [Buffer.alloc(8), Buffer.alloc(8)];
  if (kernel32().GetProcessTimes(process, created, other, other, other) === 0) throw windowsError('GetProcessTimes');
  return String(created.readBigUInt64LE());
}

export const hasExited = (process: number): boolean => kernel32().WaitForSingleObject(process, 0) === WAIT_OBJECT_0;

export const windowsError = (call: string): Error =>
  new Error(`${call} failed with Windows error ${kernel32().GetLastError()}`);

/**
 * Opens a handle to exactly this process, if it is running (F12). Windows does not reuse the pid until the caller
 * closes the handle.
 */
export function openProcess(pid: number, startTime: string): Evidence<number> {
  const { OpenProcess, GetLastError, CloseHandle } = kernel32();
  const process = OpenProcess(ACCESS.process, 0, pid);
  if (process === 0) {
    return GetLastError() === ERROR.invalidParameter ? absent : unknown(windowsError(`OpenProcess(${pid})`).message);
  }
  if (creationTime(process) === startTime && !hasExited(process)) return seen(process);
  CloseHandle(process);
  return absent;
}

/** The name of an activation's job object. It is global, so that an agent in another logon session finds it too. */
export const jobName = (activation: string): string => `Global\\idunn-${activation}`;

export function openJob(activation: string): Evidence<number> {
  const job = kernel32().OpenJobObjectW(ACCESS.job, 0, jobName(activation));
  if (job !== 0) return seen(job);
  return kernel32().GetLastError() === ERROR.fileNotFound ? absent : unknown(windowsError('OpenJobObject').message);
}

/** Runs `ask` on a newly opened handle, then closes the handle. */
export function withHandle<T>(opened: Evidence<number>, ask: (handle: number) => Evidence<T>): Evidence<T> {
  if (opened.kind !== 'seen') return opened;
  try {
    return ask(opened.value);
  } finally {
    kernel32().CloseHandle(opened.value);
  }
}

export const windowsLife = (pid: number, startTime: string): Evidence<'alive'> =>
  withHandle(openProcess(pid, startTime), () => seen('alive'));

/** `MIB_TCPROW_OWNER_PID` and `MIB_TCP6ROW_OWNER_PID`: the size of a row, and where its fields begin. */
const TABLES = {
  v4: { family: 2, bytes: 24, address: [4, 8], port: 8, pid: 20 },
  v6: { family: 23, bytes: 56, address: [0, 16], port: 20, pid: 52 },
} as const;
const OWNER_PID_LISTENER = 3;
/** Enough for a few thousand listeners. */
const TABLE_BYTES = 262_144;
/** Addresses that accept a connection to 127.0.0.1, most specific first. */
const TAKES_LOOPBACK = ['7f000001', '0'.repeat(8), '0'.repeat(32)];

function listenersOn(port: number): readonly { readonly address: string; readonly pid: number }[] {
  return Object.values(TABLES).flatMap(({ family, bytes, address, ...at }) => {
    const [table, size] = [Buffer.alloc(TABLE_BYTES), Buffer.alloc(4)];
    size.writeUInt32LE(TABLE_BYTES);
    if (network().GetExtendedTcpTable(table, size, 0, family, OWNER_PID_LISTENER, 0) !== 0) return [];
    return Array.from({ length: table.readUInt32LE() }, (_, index) => table.subarray(4 + index * bytes))
      .filter((row) => row.readUInt16BE(at.port) === port)
      .map((row) => ({ address: row.toString('hex', address[0], address[1]), pid: row.readUInt32LE(at.pid) }));
  });
}

/** A listener counts as the program's if it is the program's first process or another process in its job. */
export function windowsListener(program: { readonly pid: number; readonly activation: string }, port: number) {
  const onPort = listenersOn(port);
  const [pid = 0] = TAKES_LOOPBACK.flatMap((taken) => onPort.find(({ address }) => address === taken)?.pid ?? []);
  if (pid === 0) return { kind: 'unknown' } as const;
  const isOwn = pid === program.pid ? seen(true) : withHandle(openJob(program.activation), (job) => holds(job, pid));
  if (isOwn.kind !== 'seen') return { kind: 'unknown' } as const;
  if (isOwn.value) return { kind: 'own', held: null } as const;
  return { kind: 'other', who: `process ${pid}, which is not part of the program` } as const;
}

function holds(job: number, pid: number): Evidence<boolean> {
  const process = kernel32().OpenProcess(ACCESS.process, 0, pid);
  // Every process of the job belongs to this user and can be opened. A process that cannot be opened is therefore not
  // in the job.
  if (process === 0) return seen(false);
  const answer = Buffer.alloc(4);
  return withHandle(seen(process), () =>
    kernel32().IsProcessInJob(process, job, answer) === 0 ? unknown('not told') : seen(answer.readInt32LE() !== 0),
  );
}
