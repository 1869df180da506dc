import { connect } from 'node:net';
import { type Message, Reader } from './message.ts';
import type { Service } from './service.ts';

// On its way out Node waits for every request to the kernel, for ever where a connection was reset under one (seen with
// 26.12): this process ends without that wait.
process.once('exit', () => process.exit());

/** What a side says, in latin1; `null`: it ends its side of the connection. */
export type Step = readonly [by: 'client' | 'service', says: string | null];

export interface Conversation {
  readonly name: string;
  readonly steps: readonly Step[];
}

/** What both sides heard of each other. */
export interface Outcome {
  readonly requests: readonly Message[];
  readonly answers: readonly Message[];
  /** After a switch to another protocol. */
  readonly tunnelled: { readonly toClient: string; readonly toService: string };
  readonly endedBy: 'client' | 'service';
  /** What a side waited for in vain. */
  readonly missed: readonly string[];
}

/** How far a message, and what follows a switch of protocols, has come. */
interface Progress {
  readonly message: number;
  readonly body: number;
  readonly whole: boolean;
  readonly tunnelled: number;
}

interface Act {
  readonly by: Step[0];
  readonly says: string | null;
  /** What this side had heard when it did so. */
  readonly after: Progress;
  /** The other side had ended by then. */
  readonly afterEnd: boolean;
}

const WAIT_MS = 2_000;
/** Turns within which an end that is to come has come: it follows what was heard already. */
const END_TURNS = 20;

/**
 * Plays both sides of a conversation. The client connects to `port`: the service's own, or a proxy's. Each says its
 * next piece when it has heard what it had heard then. `turn` resolves when what was sent has been read on the way, so
 * that pieces stay apart.
 */
export async function replay(
  { steps }: Conversation,
  service: Service,
  port: number,
  turn: () => Promise<void>,
): Promise<Outcome> {
  service.begin();
  const methods: string[] = [];
  const heard = new Reader(methods);
  const missed: string[] = [];
  let ended = false;
  let endedBy: Outcome['endedBy'] = 'client';
  const client = connect({ port, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
  client.on('error', () => undefined).on('close', () => (ended = true));
  client.on('data', (chunk: Buffer) => heard.hear(chunk.toString('latin1')));
  client.on('end', () => {
    ended = true;
    heard.end();
  });
  await new Promise((resolve) => client.once('connect', resolve).once('close', resolve));

  const until = async (what: string, holds: () => boolean): Promise<void> => {
    const begunMs = performance.now();
    while (!holds()) {
      if (missed.length > 0 || performance.now() - begunMs > WAIT_MS) return void missed.push(what);
      await turn();
    }
  };
  const endComes = async (): Promise<void> => {
    for (let turns = 0; turns < END_TURNS; turns++) {
      if (ended) return;
      await turn();
    }
  };
  const toClient = async ({ says, after, afterEnd }: Act): Promise<void> => {
    await until(
      `the client waits for answer ${after.message}`,
      () => ended || has(heard.messages, after, heard.tunnelled),
    );
    if (afterEnd) await endComes();
    if (says === null) {
      if (ended) endedBy = 'service';
      client.end();
    } else if (client.writable) client.write(says, 'latin1');
  };
  let given = 0;
  const toService = async ({ says, after }: Act): Promise<void> => {
    // Whoever stands between has answered by itself when the client has more answers than were given.
    const answered = (): boolean => heard.answers > Math.max(given, after.message - 1);
    const asked = (): boolean => has(service.requests, after, service.tunnelled);
    await until(`the service waits for request ${after.message}`, () => asked() || answered());
    if (!asked()) return;
    given = after.message;
    const socket = service.socketOf(after.message);
    if (says === null) socket?.end();
    else if (socket?.writable === true) socket.write(says, 'latin1');
    if (says?.startsWith('HTTP/1.1 101') === true) service.tunnel(after.message);
  };

  for (const act of actsOf(steps, methods)) {
    await (act.by === 'client' ? toClient(act) : toService(act));
    await turn();
    await turn();
  }
  await until('the client waits for the end', () => ended);
  client.destroy();
  return {
    requests: service.requests,
    answers: heard.messages,
    tunnelled: { toClient: heard.tunnelled, toService: service.tunnelled },
    endedBy,
    missed,
  };
}

const has = (messages: readonly Message[], after: Progress, tunnelled: string): boolean => {
  const message = messages[after.message - 1];
  if (after.message === 0) return true;
  return (
    message !== undefined &&
    message.body.length >= after.body &&
    (message.whole || !after.whole) &&
    tunnelled.length >= after.tunnelled
  );
};

const progressOf = (reader: Reader, message: number): Progress => ({
  message,
  body: reader.messages[message - 1]?.body.length ?? 0,
  whole: reader.messages[message - 1]?.whole ?? false,
  tunnelled: reader.tunnelled.length,
});

/** The steps, with what their side had heard before each; `methods` is filled with those of the requests. */
function actsOf(steps: readonly Step[], methods: string[]): readonly Act[] {
  const requests = new Reader(null);
  const answers = new Reader(methods);
  let serviceEnded = false;
  return steps.flatMap(([by, says]) => {
    if (by === 'client') {
      const act: Act = { by, says, after: progressOf(answers, answers.messages.length), afterEnd: serviceEnded };
      requests.hear(says ?? '');
      methods.splice(0, methods.length, ...requests.messages.map(({ start }) => start.split(' ')[0] ?? ''));
      return [act];
    }
    if (says === null) {
      serviceEnded = true;
      answers.end();
      return [{ by, says, after: progressOf(requests, Math.max(1, answers.answers)), afterEnd: false }];
    }
    // Each answer by itself: a proxy may ask for the next one only then.
    return says.split(/(?=HTTP\/1\.[01] \d{3} )/).map((piece) => {
      const act: Act = {
        by,
        says: piece,
        after: progressOf(requests, answers.answers + (answers.tunnelling ? 0 : 1)),
        afterEnd: false,
      };
      answers.hear(piece);
      if (answers.tunnelling) requests.tunnel();
      return act;
    });
  });
}
