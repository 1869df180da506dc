// `idunn up --look`, once the version waits: runs it on a copy, shows its address, and asks what to do.
import { once } from 'node:events';
import { type Answer, answered, declined, type LookAddress, type LookEvent, type WaitingStatus } from '@idunn/client';
import { type Context, refuse } from '../context.ts';
import type { UpOptions } from '../deploy/up-options.ts';
import { EXIT } from '../exit.ts';
import { liveArea } from '../follow/live-area.ts';
import { stepText } from '../follow/stage-reporter.ts';
import { browserOf, sendBrowser } from '../page/browser.ts';
import { forwardAdvice } from '../page/open.ts';
import { portsFor, startRelay } from '../page/relay.ts';
import { dialogueOf } from '../project/questions.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { fit } from '../render/table.ts';
import { addressLines, waitingAdvice } from './render.ts';
import { discard, goLive, readWaiting } from './waiting.ts';

type Choice = 'go-live' | 'discard' | 'wait';
const CHOICES: ReadonlyMap<string, Choice> = new Map([
  ...['g', 'go', 'go live'].map((word) => [word, 'go-live'] as const),
  ...['d', 'discard'].map((word) => [word, 'discard'] as const),
  ...['l', 'later'].map((word) => [word, 'wait'] as const),
]);

export async function look(context: Context, target: string, options: UpOptions): Promise<number> {
  const { environment, client, json } = context;
  const waiting = await readWaiting(context, target);
  if (!waiting.ok) return refuse(environment, json, waiting.refusal);
  const choice = await whileOpen(context, target, waiting.value, options);
  if (choice.ok && choice.value === 'discard') return discard(context, target, waiting.value, options);
  if (choice.ok && choice.value === 'go-live') {
    // The question has named the finding, so the answer overrides it.
    const { needs, stoppedBy } = waiting.value;
    const anyway = needs ? { accept: needs } : stoppedBy !== undefined && ({ deployAnyway: true } as const);
    // The id and the preconditions belonged to the first of the two deployments.
    const { operationId: _id, ifGeneration: _generation, ifState: _state, ...asked } = options;
    return goLive(context, target, waiting.value, { ...asked, ...anyway });
  }

  const exit = choice.ok ? EXIT.going : refuse(environment, json, choice.refusal);
  // Somebody else, or a script's next command, may have decided meanwhile.
  const status = await client.status(target);
  if (status.ok && status.value.targets[0]?.waiting === undefined) return choice.ok ? EXIT.done : exit;
  // A running deployment is about to end the wait, and is usually the one that `--go-live` began.
  if (status.ok && status.value.targets[0]?.transaction) return exit;
  if (!json) printLines(environment.err, waitingAdvice(context, target, waiting.value));
  return exit;
}

/** The copy and its relay last until the user chooses. Without a terminal, they last until the copy ends. */
async function whileOpen(
  context: Context,
  target: string,
  waiting: WaitingStatus,
  options: UpOptions,
): Promise<Answer<Choice>> {
  const { environment, client, located, json } = context;
  const relay = await startRelay(client, portsFor(located.directory));
  if (!relay.ok) return relay;
  const stop = new AbortController();
  const stopListening = environment.onInterrupt(() => stop.abort());
  try {
    const { port } = relay.value;
    const opened = await client.look(target, { origin: `http://127.0.0.1:${port}`, holds: true }, stop.signal);
    if (!opened.ok) return opened;
    const events = opened.value[Symbol.asyncIterator]();
    const address = await addressIn(context, events);
    if (stop.signal.aborted) return answered('wait');
    if (!address.ok) return address;

    if (json) printJson(environment, address.value);
    else {
      printLines(environment.out, addressLines(address.value, waiting, context.style));
      printLines(environment.err, forwardAdvice(context, String(port), `up ${target} --look`));
    }
    const ended = reportEnd(context, events, stop.signal);
    const dialogue = dialogueOf(environment, options);
    if (dialogue === null || dialogue.isScript) {
      if (!json) printLines(environment.err, [`The copy runs until idunn up ${target} --go-live or --discard.`]);
      await Promise.race([ended, once(stop.signal, 'abort')]);
      return answered('wait');
    }

    // The prompt takes Ctrl-C itself, and any other signal must end the command.
    stopListening();
    const browser = browserOf(environment);
    if (browser !== null) void sendBrowser(environment, browser, address.value.url, stop.signal);
    const go = waiting.stoppedBy === undefined ? '[g]o live' : '[g]o live in spite of the warning';
    const choice = await dialogue.ask(`When you have looked: ${go}, [d]iscard, or decide [l]ater? `, (typed) =>
      CHOICES.get(typed.toLowerCase()),
    );
    return choice.ok ? choice : answered('wait');
  } finally {
    stopListening();
    stop.abort();
    relay.value.close();
  }
}

const nextOf = async (events: AsyncIterator<LookEvent>): Promise<LookEvent | undefined> =>
  (await events.next().catch(() => undefined))?.value;

async function addressIn(
  { environment: { out }, json, style }: Context,
  events: AsyncIterator<LookEvent>,
): Promise<Answer<LookAddress>> {
  const area = out.terminal && !json ? liveArea(out) : null;
  if (!json) printLines(out, ['Starting it on a fresh copy of the data…']);
  let event = await nextOf(events);
  for (; event?.schema === 'idunn.look-progress/v1'; event = await nextOf(events)) {
    area?.draw([fit(`    ${style.dim(stepText(event))}`, out.columns - 1)], []);
  }
  area?.draw([], []);
  if (event?.schema === 'idunn.look/v1') return answered(event);
  if (event?.schema === 'idunn.refusal/v1') return { ok: false, refusal: event.refusal };
  return declined('daemon-unreachable', 'the daemon stopped while the copy started', 'Run the command again.');
}

async function reportEnd({ environment, json }: Context, events: AsyncIterator<LookEvent>, signal: AbortSignal) {
  const event = await nextOf(events);
  if (signal.aborted) return;
  const because = event?.schema === 'idunn.look-ended/v1' ? event.because : 'The connection to the daemon was lost.';
  if (json) printJson(environment, { schema: 'idunn.look-ended/v1', because } satisfies LookEvent);
  else environment.err.write(`\nThe copy has ended. ${printable(because)}\n`);
}
