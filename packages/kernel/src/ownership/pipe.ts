import { readFile } from 'node:fs/promises';
import { connect, Socket } from 'node:net';
import { pipeNameOf } from '../system/pipe-names.ts';
import { ON_WINDOWS } from '../system/platform.ts';
import { isOwnObject } from './access-list.ts';
import { windowsCalls } from './win32.ts';
import { kernel32 } from './windows-process.ts';

const files = windowsCalls('kernel32.dll', {
  CreateFileW: 'intptr (str16, uint32, uint32, void *, uint32, uint32, intptr)',
});
/** Turns a Windows handle into a file descriptor. The descriptor must come from Node's own C runtime. */
const node = windowsCalls(process.execPath, { uv_open_osfhandle: 'int (intptr)' });

const [READ_AND_WRITE, OPEN_EXISTING, INVALID_HANDLE] = [0xc000_0000, 3, -1];
/** `FILE_FLAG_OVERLAPPED`, and `SECURITY_SQOS_PRESENT` at the anonymous level: no server can act as this user. */
const FLAGS = 0x4000_0000 | 0x10_0000;

/** Connects to a named pipe, and closes it unused unless `isTrusted` accepts the handle. */
export function openPipe(name: string, isTrusted: (handle: number) => boolean): Socket | 'absent' | 'foreign' {
  const handle = files().CreateFileW(name, READ_AND_WRITE, 0, null, OPEN_EXISTING, FLAGS, 0);
  if (handle === INVALID_HANDLE) return 'absent';
  if (isTrusted(handle)) return new Socket({ fd: node().uv_open_osfhandle(handle), readable: true, writable: true });
  kernel32().CloseHandle(handle);
  return 'foreign';
}

/**
 * Connects to the server that `listenPrivately` started at this path, or says why there is none. On Windows any user
 * can take a pipe's name, so a pipe that another user owns is skipped.
 */
export async function connectPrivately(path: string): Promise<Socket | string> {
  if (!ON_WINDOWS) {
    return new Promise((resolve) => {
      const socket = connect(path);
      socket.once('error', (error) => resolve(error.message)).once('connect', () => resolve(socket));
    });
  }
  const usual = pipeNameOf(path);
  for (const name of new Set([await readFile(path, 'utf8').catch(() => usual), usual])) {
    const pipe = openPipe(name, isOwnObject);
    if (typeof pipe !== 'string') return pipe;
  }
  return `no process of this user serves ${usual}`;
}
