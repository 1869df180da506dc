import { ok, pause, refusal, refused } from '@idunn/kernel';
import { openPipe, windowsLife } from '@idunn/kernel/ownership';
import type { ReachPipe } from '../channel/reach.ts';
import { calls } from './process.ts';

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
      const livenessOf = () => windowsLife(main.pid, main.startTime);
      const pipe = openPipe(path, (handle) => serverOf(handle) === main.pid && livenessOf().kind === 'seen');
      if (typeof pipe !== 'string') return ok(pipe);
      const liveness = livenessOf();
      if (liveness.kind !== 'seen') {
        const why = liveness.kind === 'unknown' ? liveness.because : `process ${main.pid} is gone`;
        return refused(refusal('channel-process-gone', `The channel cannot be opened: ${why}.`));
      }
      if (pipe === 'foreign') {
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
