import { join } from 'node:path';
import { holdLock, listenPrivately, type Outcome, ok, pause, refusal, refused, within } from '@idunn/kernel';
import { readLines, writeLine } from '@idunn/kernel/helper';
import { connectPrivately } from '@idunn/kernel/ownership';
import { z } from 'zod';
import type { AgentHome } from './home.ts';

const statusSchema = z.object({ pid: z.int(), version: z.string(), attached: z.boolean() });
const leaveSchema = z.object({ request: z.literal('leave') });
export type AgentStatus = z.infer<typeof statusSchema>;

const ANSWER_MS = 1_000;
const LOOK_MS = 25;
const ATTACH_MS = 30_000;
/** Maximum wait for an agent to exit after it was asked to. */
const LEAVE_MS = 15_000;

/** Sends a request to the agent that runs in this directory. Returns its status, or `null` if none replies. */
export async function askAgent(context: AgentHome, request: 'status' | 'leave'): Promise<AgentStatus | null> {
  const socket = await connectPrivately(context.system.socketPath(context.directories.runtime, 'agent'));
  if (typeof socket === 'string') return null;
  const answer = new Promise<unknown>((resolve) => {
    readLines(socket, resolve);
    socket.on('error', resolve).on('close', resolve);
  });
  writeLine(socket, { request });
  const parsed = statusSchema.safeParse(await within(context.timers, ANSWER_MS, answer));
  socket.destroy();
  return parsed.data ?? null;
}

/** True if an agent other than `before` attaches to the hub within `ATTACH_MS`. */
export async function attachesSoon(context: AgentHome, before: AgentStatus | null): Promise<boolean> {
  for (const untilMs = context.clock.monotonicMs() + ATTACH_MS; context.clock.monotonicMs() < untilMs;) {
    const now = await askAgent(context, 'status');
    if (now?.attached === true && now.pid !== before?.pid) return true;
    await pause(context.timers, LOOK_MS);
  }
  return false;
}

/** Keeps the locks referenced. Garbage collection would otherwise release them. */
const held: unknown[] = [];

/**
 * Ensures one agent per directory, by asking the lock's holder to exit. Only process exit releases the lock, so no call
 * of the old agent overlaps with the new one.
 */
export async function takeSeat(
  context: AgentHome,
  own: { status(): AgentStatus; leave(): void },
): Promise<Outcome<'seated'>> {
  const untilMs = context.clock.monotonicMs() + LEAVE_MS;
  while (context.clock.monotonicMs() < untilMs) {
    const lock = holdLock(join(context.directories.state, 'agent.lock'));
    if (lock.kind === 'failed') return refused(refusal('files-unusable', lock.because));
    if (lock.kind === 'held') {
      const path = context.system.socketPath(context.directories.runtime, 'agent');
      await listenPrivately(path, context.timers, (socket) => {
        socket.on('error', () => undefined);
        readLines(socket, (message) => {
          socket.end(`${JSON.stringify(own.status())}\n`);
          if (leaveSchema.safeParse(message).success) own.leave();
        });
      });
      held.push(lock);
      return ok('seated');
    }
    // Send `leave` only to a responsive agent. A stalled one could read it after we gave up, leaving no agent running.
    if ((await askAgent(context, 'status')) !== null) await askAgent(context, 'leave');
    await pause(context.timers, LOOK_MS);
  }
  return refused(refusal('agent-already-running', `Another agent holds ${context.directory}, and does not make way.`));
}
