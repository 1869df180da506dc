import type { ExecEvent, ExecInput } from '@idunn/client';
import { refusal, type SERVERS, type ServerKind } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { lendStreams, windowSize, writeBytes } from '../edge/standard-streams.ts';
import { EXIT } from '../exit.ts';
import { printJson } from '../render/print.ts';
import { containersOf, withContainer, withContainerSuggestion } from './container.ts';

export interface ExecOptions extends CommonOptions {
  readonly withLease?: boolean;
  readonly container?: string;
  /** The database client to run. The command's words are then this client's arguments. */
  readonly shell?: (typeof SERVERS)[ServerKind]['client'];
  readonly dump?: true;
  readonly reason?: string;
  /** Called if `target` names no service. If this returns a service, `target` becomes the command's first word. */
  readonly inferService?: () => Promise<string | null>;
}

/** The exit code of a shell for a command that it cannot find. */
const NOT_FOUND = 127;

type Ended = Extract<ExecEvent, { event: 'ended' }>;

/** `idunn exec TARGET [-- COMMAND…]`: exits with the command's exit code. */
export async function execute(
  environment: Environment,
  target: string,
  words: string[],
  { inferService, ...options }: ExecOptions,
): Promise<number> {
  const { withLease = false, shell, reason } = options;
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json } = opened.value;
  const typed = { container: options.container, command: words };
  const { container, command } = shell ? typed : await withContainer(opened.value, target, typed);
  // A dump gets no terminal, which would change its line ends and mix errors into it.
  const size = json || options.dump ? null : windowSize();
  const terminal = size === null ? null : { ...size, type: environment.variable('TERM') ?? 'dumb' };
  const events = await client.exec({
    target,
    command,
    withLease,
    terminal,
    ...(container === undefined ? {} : { container }),
    ...(shell && { [shell]: true }),
    ...(options.dump && { dump: true }),
    ...(reason === undefined ? {} : { reason }),
  });

  if (!events.ok) {
    const service = events.refusal.code === 'target-unknown' && (await inferService?.());
    if (service) return execute(environment, service, [target, ...words], options);
    const code = refuse(environment, json, await withContainerSuggestion(opened.value, 'exec', target, events.refusal));
    return events.refusal.code === 'exec-command-missing' ? NOT_FOUND : code;
  }

  if (terminal !== null && command.length === 0) {
    const state = withLease ? 'it may write the state' : 'the state is read-only';
    const access = withLease
      ? 'writable until the next deployment or restart'
      : 'read-only; --with-lease lets you write';
    const beside =
      (await containersOf(opened.value, target)).length > 0
        ? `A shell in ${container ?? 'a container'} of ${target}; it may write. It ends when the container does.\n`
        : `A shell beside ${target}; ${state}. It ends when that process does.\n`;
    environment.err.write(shell ? `The database of ${target}, ${access}.\n` : beside);
  }

  const ended = await relay(opened.value, events.value, terminal !== null);
  if (ended === null) {
    const down = opened.value.server?.whyDown();
    if (down) return refuse(environment, json, { ...down, remedy: 'That ends the command; run it again.' });
    return refuse(environment, json, refusal('daemon-unreachable', 'The daemon is gone, which ends the command.'));
  }
  if (ended.refusal === null) return ended.exitCode ?? EXIT.failed;
  if (!json) refuse(environment, json, ended.refusal);
  return EXIT.aborted;
}

/**
 * Connects this process's standard streams to the command's until it exits. Returns `null` if the daemon disconnects
 * first.
 */
async function relay(
  { environment, client, json }: Context,
  events: AsyncIterable<ExecEvent>,
  wantsTerminal: boolean,
): Promise<Ended | null> {
  let releaseStreams = (): void => {};
  try {
    for await (const event of events) {
      if (event.event === 'started') {
        if (wantsTerminal && !event.terminal) environment.err.write(NO_TERMINAL);
        releaseStreams = lendStreams(event.terminal, async (input: ExecInput) => {
          const answer = await client.execInput(event.run, input);
          return answer.ok && answer.value.taken;
        });
      }
      if (json) printJson(environment, event);
      else if ('data' in event) await writeBytes(event.event, Buffer.from(event.data, 'base64'));
      if (event.event === 'ended') return event;
    }
    return null;
  } finally {
    releaseStreams();
  }
}

const NO_TERMINAL = 'The command gets no terminal: for that, run the daemon with Node 26 or newer.\n';
