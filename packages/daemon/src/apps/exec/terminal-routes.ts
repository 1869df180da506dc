import { type Outcome, ok, randomIds, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { EVENT_HEADERS, INPUT_LIMIT_BYTES } from './routes.ts';
import type { ExecSession } from './service.ts';
import { PageTerminal } from './terminal.ts';

/** Over HTTP/1.1 a browser opens six connections. The status, a log and the keystrokes take three, and three remain. */
const TERMINALS_PER_PERSON = 3;
const UNREAD_LIMIT_BYTES = 16 * 1_048_576;

interface OpenTerminal {
  readonly terminal: PageTerminal;
  readonly actor: string;
  readonly ended: Promise<unknown>;
}

/**
 * Registers the routes of the dashboard's terminal. A terminal ends when its response closes, and the gate closes the
 * response when the login session ends.
 */
export function terminalRoutes(
  server: FastifyInstance,
  parts: Pick<ApiParts, 'execs' | 'requester' | 'timers'>,
  knows: KnowsTarget,
): void {
  const open = new Map<string, OpenTerminal>();
  const closing = new AbortController();
  server.addHook('preClose', async () => {
    closing.abort();
    await Promise.allSettled([...open.values()].map(({ ended }) => ended));
  });

  const serve = serving(server, parts);
  serve('openTerminal', { knows }, async ({ params: { target }, body, by, signal, request, reply }) => {
    const requester = await by();
    if ([...open.values()].filter(({ actor }) => actor === requester.actor).length >= TERMINALS_PER_PERSON) {
      const remedy = 'Close one of them. A terminal that lost its connection ends within three minutes.';
      return refused(refusal('exec-busy', `You have ${TERMINALS_PER_PERSON} terminals open.`, { remedy }));
    }
    const { columns, rows, ...where } = body;
    const shell = { ...where, target, command: [], terminal: { columns, rows, type: 'xterm-256color' } };
    const started = await parts.execs.start({ ...shell, onPage: true }, requester);
    if (!started.ok) return started;
    const session = started.value;
    if (!session.hasTerminal) return refuseWithoutTerminal(target, session);

    const terminal = new PageTerminal(session, parts.timers);
    const over = AbortSignal.any([signal, closing.signal]);
    const end = (): void => terminal.end(closing.signal.aborted ? 'daemon-stopped' : 'caller-gone');
    const response = reply.hijack().raw;
    over.addEventListener('abort', end);
    if (over.aborted || response.destroyed) end();
    // Everyone can read the command's id in the history, so input needs an id that only this caller learns.
    const id = randomIds.fresh('terminal');
    open.set(id, { terminal, actor: requester.actor, ended: session.ended });
    try {
      response.writeHead(200, EVENT_HEADERS);
      await terminal.stream(id, (event) => {
        response.write(`${JSON.stringify(event)}\n`);
        // Only a caller that reports output as shown without reading it gets this far ahead.
        if (response.writableLength > UNREAD_LIMIT_BYTES) response.destroy();
      });
      response.end();
      if (closing.signal.aborted && response.writableLength > 0) response.destroy();
    } catch (fault) {
      request.log.error({ err: fault }, 'a terminal could not be followed');
      end();
      response.destroy();
    }
    open.delete(id);
    return null;
  });

  serve('sendTerminalInput', { bodyLimit: INPUT_LIMIT_BYTES }, async ({ params: { run }, body, by }) => {
    const found = open.get(run);
    if (found === undefined || found.actor !== (await by()).actor) return ok({ taken: false });
    return ok({ taken: await found.terminal.take(body) });
  });
}

async function refuseWithoutTerminal(target: string, session: ExecSession): Promise<Outcome<never>> {
  session.end('caller-gone');
  session.stdout.resume();
  session.stderr?.resume();
  await session.ended;
  const reason = `The machine or the process manager of ${target} provides no terminal for this shell.`;
  const remedy = `Run \`idunn exec ${target} -- COMMAND\`, which needs none.`;
  return refused(refusal('exec-not-started', reason, { remedy }));
}
