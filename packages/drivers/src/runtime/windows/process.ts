import { toNamespacedPath } from 'node:path';
import { addressOf, kernel32, windowsCalls, windowsError } from '@idunn/kernel/ownership';

export const calls = windowsCalls('kernel32.dll', {
  CreateFileW: 'intptr (str16, uint32, uint32, void *, uint32, uint32, intptr)',
  CreateProcessW: 'int (str16, void *, void *, void *, int, uint32, void *, str16, void *, void *)',
  DeleteProcThreadAttributeList: 'void (void *)',
  DuplicateHandle: 'int (intptr, intptr, intptr, void *, uint32, int, uint32)',
  GetExitCodeProcess: 'int (intptr, void *)',
  GetNamedPipeServerProcessId: 'int (intptr, void *)',
  InitializeProcThreadAttributeList: 'int (void *, uint32, uint32, void *)',
  ProcessIdToSessionId: 'int (uint32, void *)',
  QueryFullProcessImageNameW: 'int (intptr, uint32, void *, void *)',
  ResumeThread: 'int (intptr)',
  SetConsoleCtrlHandler: 'int (void *, int)',
  SetHandleInformation: 'int (intptr, uint32, uint32)',
  UpdateProcThreadAttribute: 'int (void *, uint32, uintptr, void *, size_t, void *, void *)',
});

export const INVALID_HANDLE = -1;
const THIS_PROCESS = -1;
const ERROR_ACCESS_DENIED = 5;
/** `CREATE_SUSPENDED`, `CREATE_UNICODE_ENVIRONMENT`, `EXTENDED_STARTUPINFO_PRESENT` and `CREATE_NO_WINDOW`. */
const CREATION = 0x4 | 0x400 | 0x8_0000 | 0x800_0000;
const CREATE_BREAKAWAY_FROM_JOB = 0x100_0000;
const ATTRIBUTE = { handleList: 0x2_0002, jobList: 0x2_000d, listBytes: 256 };
/** `STARTUPINFOEXW`: its size and offsets. */
const STARTUP = { bytes: 112, flags: 60, streams: 80, attributes: 104 };
const STARTF_USESTDHANDLES = 0x100;
/** `FILE_GENERIC_READ`, and `FILE_GENERIC_WRITE` without `FILE_WRITE_DATA`: each write goes to the end. */
const ACCESS = { read: 0x12_0089, append: 0x12_0194 };
const [SHARE_ALL, OPEN_ALWAYS, HANDLE_FLAG_INHERIT, SYNCHRONIZE] = [7, 4, 1, 0x10_0000];
const PATH_LIMIT = 32_768;

export interface Creation {
  readonly program: string;
  readonly commandLine: string;
  readonly environmentBlock: string;
  readonly cwd: string;
  readonly log: string;
  readonly job: number;
}

/** A process that has not run yet. Its creator closes both handles. */
export interface Suspended {
  readonly pid: number;
  readonly process: number;
  readonly thread: number;
}

const handleList = (...handles: readonly number[]): Buffer => Buffer.from(BigInt64Array.from(handles, BigInt).buffer);

/** Returns the 32-bit value that a call writes to its output parameter. */
export function readNumber(name: string, call: (value: Buffer) => number): number {
  const value = Buffer.alloc(4);
  if (call(value) === 0) throw windowsError(name);
  return value.readUInt32LE();
}

function withInherited<T>(path: string, access: number, use: (file: number) => T): T {
  const file = calls().CreateFileW(path, access, SHARE_ALL, null, OPEN_ALWAYS, 0, 0);
  if (file === INVALID_HANDLE) throw windowsError(`opening ${path}`);
  try {
    calls().SetHandleInformation(file, HANDLE_FLAG_INHERIT, HANDLE_FLAG_INHERIT);
    return use(file);
  } finally {
    kernel32().CloseHandle(file);
  }
}

/** Creates a process within its job, so that it is never outside it. It inherits its streams and nothing else. */
export const createSuspended = (creation: Creation): Suspended =>
  withInherited('NUL', ACCESS.read, (input) =>
    withInherited(toNamespacedPath(creation.log), ACCESS.append, (output) => create(creation, input, output)),
  );

function create(creation: Creation, input: number, output: number): Suspended {
  const { InitializeProcThreadAttributeList, UpdateProcThreadAttribute, DeleteProcThreadAttributeList } = calls();
  const list = Buffer.alloc(ATTRIBUTE.listBytes);
  const attributes = new Map([
    [ATTRIBUTE.handleList, handleList(input, output)],
    [ATTRIBUTE.jobList, handleList(creation.job)],
  ]);
  if (InitializeProcThreadAttributeList(list, attributes.size, 0, handleList(list.length)) === 0) {
    throw windowsError('InitializeProcThreadAttributeList');
  }
  try {
    for (const [attribute, value] of attributes) {
      if (UpdateProcThreadAttribute(list, 0, attribute, value, value.length, null, null) === 0) {
        throw windowsError('UpdateProcThreadAttribute');
      }
    }
    const startup = Buffer.alloc(STARTUP.bytes);
    startup.writeUInt32LE(STARTUP.bytes);
    startup.writeUInt32LE(STARTF_USESTDHANDLES, STARTUP.flags);
    handleList(input, output, output).copy(startup, STARTUP.streams);
    startup.writeBigUInt64LE(addressOf(list), STARTUP.attributes);
    return createWith(creation, startup);
  } finally {
    DeleteProcThreadAttributeList(list);
    // The list points into these buffers, so they must not be collected before this line.
    attributes.clear();
  }
}

function createWith({ program, commandLine, environmentBlock, cwd }: Creation, startup: Buffer): Suspended {
  const [line, block] = [Buffer.from(`${commandLine}\0`, 'utf16le'), Buffer.from(environmentBlock, 'utf16le')];
  const created = Buffer.alloc(24);
  const attempt = (flags: number): boolean =>
    calls().CreateProcessW(program, line, null, null, 1, flags, block, cwd, startup, created) !== 0;
  // Stop ignoring Ctrl+C, because the child would inherit that setting.
  calls().SetConsoleCtrlHandler(null, 0);
  // Break away from the agent's own job if that job allows it. Otherwise the new job is nested in it.
  const isCreated =
    attempt(CREATION | CREATE_BREAKAWAY_FROM_JOB) ||
    (kernel32().GetLastError() === ERROR_ACCESS_DENIED && attempt(CREATION));
  if (!isCreated) throw windowsError('CreateProcess');
  const handleAt = (offset: number): number => Number(created.readBigInt64LE(offset));
  return { process: handleAt(0), thread: handleAt(8), pid: created.readUInt32LE(16) };
}

/** Gives a process a handle that keeps its job alive, and allows nothing else. */
export const giveJob = (job: number, process: number): boolean =>
  calls().DuplicateHandle(THIS_PROCESS, job, process, Buffer.alloc(8), SYNCHRONIZE, 0, 0) !== 0;

/** The file that a process executes. */
export function imageOf(process: number): string {
  const path = Buffer.alloc(2 * PATH_LIMIT);
  const length = readNumber('QueryFullProcessImageName', (size) => {
    size.writeUInt32LE(PATH_LIMIT);
    return calls().QueryFullProcessImageNameW(process, 0, path, size);
  });
  return path.toString('utf16le', 0, 2 * length);
}
