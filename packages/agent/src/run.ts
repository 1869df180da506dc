import { join } from 'node:path';
import { type Outcome, ok, type Refusal, within } from '@idunn/kernel';
import { boundedLog } from '@idunn/kernel/helper';
import { type Callee, createResponder, readsOf } from '@idunn/machine';
import { openKeyring } from '@idunn/system';
import { takeSeat } from './control-socket.ts';
import { type AgentHome, readEnrolment, writeEnrolment } from './home.ts';
import { dialerOf, greetingOf, urlOf } from './hub.ts';
import { wireAgent } from './wiring.ts';

const LOG_BOUNDS = { maxBytes: 4 * 2 ** 20, linesPerSecond: 200 };
/** Maximum wait for shutdown. The next agent resumes from the files, as after a crash. */
const CLOSE_MS = 2_000;

/** A refusal means that the hub ended this agent. */
export type AgentEnd = 'stopped' | 'replaced' | Refusal;

/** Serves the hub until `stopped` resolves, another agent takes the directory, or the hub ends it. */
export async function runAgent(
  home: AgentHome,
  stopped: Promise<unknown>,
  say: (line: string) => void,
): Promise<Outcome<AgentEnd>> {
  const { directories, version, clock, timers, ids } = home;
  // Run every step that can fail before asking the running agent to exit.
  const enrolled = await readEnrolment(home);
  if (!enrolled.ok) return enrolled;
  const enrolment = enrolled.value;
  const prepared = await home.system.prepare(directories);
  if (!prepared.ok) return prepared;
  const keyring = openKeyring(directories.state, clock);
  const key = await keyring.authority();
  if (!key.ok) return key;
  const url = urlOf(home, enrolment);
  const dial = await dialerOf(home, url);

  let attached = false;
  const replaced = Promise.withResolvers<'replaced'>();
  const status = () => ({ pid: process.pid, version, attached });
  const seat = await takeSeat(home, { status, leave: () => replaced.resolve('replaced') });
  if (!seat.ok) return seat;
  const file = boundedLog(join(directories.logs, 'agent.log'), LOG_BOUNDS, clock);
  const log = (part: string, text: string): void => {
    file.write(part, { text });
    say(`${new Date(clock.wallMs()).toISOString()} ${part}: ${text}`);
  };
  log('agent', `version ${version}, process ${process.pid}: ${enrolment.machine} of ${enrolment.fleet}, dials ${url}`);

  const agent = await wireAgent(home, { enrolment, keyring, key: key.value, log });
  const callee: Callee = {
    answer: (call, deps) => agent.callee.answer(call, deps),
    attached(welcome, tell) {
      attached = true;
      agent.callee.attached(welcome, tell);
    },
    detached() {
      attached = false;
      agent.callee.detached();
    },
  };
  const responder = createResponder({
    joined: enrolment,
    key: key.value.signingKey,
    dial,
    callee,
    greeting: () => greetingOf(home, { reads: readsOf(agent.ports), capabilities: agent.capabilities }),
    clock,
    timers,
    ids,
    log: (line) => log('hub', line),
  });

  const end = (await Promise.race([responder.ended, replaced.promise, stopped.then(() => null)])) ?? 'stopped';
  responder.close();
  if (typeof end === 'object' && end.code === 'agent-removed') {
    await writeEnrolment(home, { ...enrolment, removed: true });
  }
  await within(timers, CLOSE_MS, agent.close());
  log('agent', typeof end === 'object' ? end.reason : end);
  return ok(end);
}
