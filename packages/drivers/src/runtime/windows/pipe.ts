import { Socket } from 'node:net';
import { ok, pause, refusal, refused } from '@idunn/kernel';
import { kernel32, windowsCalls, windowsLife } from '@idunn/kernel/ownership';
import type { ReachPipe } from '../channel/reach.ts';
import { calls, INVALID_HANDLE } from './process.ts';

/** Node's own C runtime has to make the descriptor. */
const node = windowsCalls(process.execPath, { uv_open_osfhandle: 'int (intptr)' });

const [READ_AND_WRITE, OPEN_EXISTING] = [0xc000_0000, 3];
/** `FILE_FLAG_OVERLAPPED`, and `SECURITY_SQOS_PRESENT` at the anonymous level: no server can act as the agent. */
const FLAGS = 0x4000_0000 | 0x10_0000;
/** The polling interval, because Windows has no event for a new pipe. */
const LOOK_MS = 10;

/** The named pipe that replaces `channel.sock` on Windows. */
export const channelPipe = (activation: string): string => `\\\\.\\pipe\\idunn-${activation}`;

/** Connects once exactly this process serves the pipe. Sends nothing to any other server. */
export const reachPipe: ReachPipe = async ({ main, path, timers, abandoned }, withinMs) => {
  let late = false;
  const withdraw = timers.after(withinMs, () => {
    late = true;
  });
  try {
    for (;;) {
      const pipe = calls().CreateFileW(path, READ_AND_WRITE, 0, null, OPEN_EXISTING, FLAGS, 0);
      const life = windowsLife(main.pid, main.startTime);
      if (pipe !== INVALID_HANDLE) {
        if (life.kind === 'seen' && serverOf(pipe) === main.pid) {
          return ok(new Socket({ fd: node().uv_open_osfhandle(pipe), readable: true, writable: true }));
        }
        kernel32().CloseHandle(pipe);
      }
      if (life.kind !== 'seen') {
        const why = life.kind === 'unknown' ? life.because : `process ${main.pid} is gone`;
        return refused(refusal('channel-process-gone', `The channel cannot be opened: ${why}.`));
      }
      if (pipe !== INVALID_HANDLE) {
        return refused(refusal('channel-foreign-listener', `A process other than ${main.pid} serves ${path}.`));
      }
      if (late || abandoned()) {
        return refused(refusal('channel-not-listening', `Process ${main.pid} does not listen on ${path}.`));
      }
      await pause(timers, LOOK_MS);
    }
  } finally {
    withdraw();
  }
};

function serverOf(pipe: number): number | null {
  const pid = Buffer.alloc(4);
  return calls().GetNamedPipeServerProcessId(pipe, pid) === 0 ? null : pid.readUInt32LE();
}
