import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { RECEIPT_LIMIT } from '@idunn/authority';
import type { Answer, CommandRequest, OperationReceiptAnswer } from '@idunn/client';
import { randomIds, risingId, systemClock } from '@idunn/kernel';
import type { Fleet } from '../tests/e2e/lib/fleet.ts';
import { claim, type Proof, round } from './lib/proof.ts';
import { withFleet } from './lib/stage.ts';

const TARGET = 'ghostlight';
const AT_ONCE = 8;
/** What the store may grow by during all repeats. A daemon's start writes a little; a repeat writes nothing. */
const GROWTH_LIMIT_BYTES = 256 * 1_024;

interface Given {
  readonly request: CommandRequest;
  readonly receipt: OperationReceiptAnswer;
}

export const proof: Proof = {
  name: 'receipts',
  promise: 'A command has one effect and one receipt, however often it is repeated and whenever the daemon dies.',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const size = quick
        ? { repeats: 3_000, restarts: 2, kills: 1, downs: RECEIPT_LIMIT + 4 }
        : { repeats: 100_000, restarts: 20, kills: 10, downs: RECEIPT_LIMIT * 4 };
      const caller = new Caller(fleet, await fleet.daemon());
      await fleet.up('observer');
      const given = [await caller.give({ kind: 'up', ref: null })];
      for (let n = 0; n < size.restarts; n += 1) given.push(await caller.give({ kind: 'restart' }, 'killing'));
      note(`${size.restarts} restarts, each asked for ${AT_ONCE} times at once while the daemon was killed`);
      const early = await repeat(caller, given, size.repeats / 2, size.kills);
      const conflicts = await caller.codesOf(given.flatMap(({ request }) => othersUnder(request)));

      for (let n = 0; n < size.downs; n += 1) given.push(await caller.give({ kind: 'down' }));
      const [evicted, kept] = [given.slice(0, -RECEIPT_LIMIT), given.slice(-RECEIPT_LIMIT)];
      note(`${given.length} commands, of which ${evicted.length} have lost their receipts`);
      const late = await repeat(caller, kept, size.repeats / 2, size.kills);
      const forgotten = await caller.codesOf(evicted.map(({ request }) => request));
      const { operations } = storeOf(fleet);

      // The generation is 0 again, as when the first command was given. Only the state version tells the two apart.
      given.push(await caller.give({ kind: 'remove', deleteState: false }));
      const { generation } = await caller.look();
      const renamed = await caller.codesOf(evicted.map(({ request }) => ({ ...request, operationId: freshId() })));

      const { accepted, admissions } = storeOf(fleet);
      const [repeats, grownBytes] = [early.same + late.same, early.grownBytes + late.grownBytes];
      const only = (codes: readonly string[], code: string): boolean =>
        codes.length > 0 && codes.every((one) => one === code);
      return {
        figures: {
          commands: given.length,
          repeats,
          repeatsPerSecond: round(repeats / (early.seconds + late.seconds)),
          kills: caller.kills,
          askedAgain: caller.unanswered,
          conflicts: conflicts.length,
          evicted: evicted.length,
          receiptsKept: operations,
          grownBytes,
          bytesPerCommand: Math.round((late.beforeBytes - early.beforeBytes - early.grownBytes) / size.downs),
        },
        claims: [
          claim(`each of ${size.repeats} repeats got the first receipt`, repeats === size.repeats),
          claim('the daemon was killed under them', caller.kills > size.restarts && caller.unanswered >= caller.kills),
          claim('copies that were sent at once got one answer, and at most one was new', caller.disagreements === 0),
          claim(
            'the history has each command once, and no other',
            isDeepStrictEqual(
              accepted,
              given.map(({ request }) => request.operationId),
            ),
          ),
          claim('each deployment and restart admitted one process', admissions === 1 + size.restarts),
          claim('another request under a used id is a conflict', only(conflicts, 'operation-conflict')),
          claim('a repeat after its eviction is refused', only(forgotten, 'operation-unknown')),
          claim('under a new id its preconditions refuse it', generation === 0 && only(renamed, 'state-changed')),
          claim(`the store keeps ${RECEIPT_LIMIT} receipts of the target`, operations === RECEIPT_LIMIT),
          claim('repeats do not grow the store', grownBytes <= GROWTH_LIMIT_BYTES),
        ],
      };
    }),
};

let newestMs = 0;

/** Each has a millisecond of its own, so that receipts are evicted in the order of their commands. */
function freshId(): string {
  newestMs = Math.max(newestMs + 1, Date.now());
  return risingId(randomIds, { ...systemClock(), wallMs: () => newestMs }, 'op');
}

/** Requests that differ from this one in one thing, under its id. */
function othersUnder(request: CommandRequest): CommandRequest[] {
  const { expect = { generation: 0, stateVersion: 0 }, ...unguarded } = request;
  return [
    unguarded,
    { ...request, expect: { ...expect, generation: expect.generation + 1 } },
    { ...request, expect: { ...expect, stateVersion: expect.stateVersion + 1 } },
    { kind: 'down', operationId: request.operationId, target: TARGET, expect },
  ];
}

/** Repeats the commands in turn, and has the daemon killed at even distances. */
async function repeat(caller: Caller, given: readonly Given[], times: number, kills: number) {
  const [beforeBytes, begunMs] = [storeOf(caller.fleet).bytes, performance.now()];
  let [next, same] = [0, 0];
  const work = async (): Promise<void> => {
    for (let n = next++; n < times; n = next++) {
      if (n % (times / kills) === Math.floor(times / kills / 2)) await caller.kill();
      const one = given.at(n % given.length);
      const answer = one && (await caller.ask(one.request));
      if (isDeepStrictEqual(answer, { ok: true, value: { ...one?.receipt, repeated: true } })) same += 1;
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  const seconds = (performance.now() - begunMs) / 1_000;
  return { same, seconds, beforeBytes, grownBytes: storeOf(caller.fleet).bytes - beforeBytes };
}

type Command = { kind: 'up'; ref: null } | { kind: 'restart' | 'down' } | { kind: 'remove'; deleteState: false };

/** A script that gives every command with preconditions, and asks again until a daemon answers. */
class Caller {
  readonly fleet: Fleet;
  kills = 0;
  unanswered = 0;
  disagreements = 0;
  #pid: Promise<number>;

  constructor(fleet: Fleet, pid: number) {
    this.fleet = fleet;
    this.#pid = Promise.resolve(pid);
  }

  async kill(): Promise<void> {
    this.#pid = this.#pid.then((pid) => {
      process.kill(pid, 'SIGKILL');
      this.kills += 1;
      return this.fleet.daemon();
    });
    await this.#pid;
  }

  ask(request: CommandRequest): Promise<Answer<OperationReceiptAnswer>> {
    return this.#answered(() => this.fleet.client.command(request));
  }

  async codesOf(requests: readonly CommandRequest[]): Promise<string[]> {
    const codes: string[] = [];
    for (const request of requests) codes.push(wordOf(await this.ask(request)));
    return codes;
  }

  async look(): Promise<{ generation: number; stateVersion: number }> {
    const status = await this.#answered(() => this.fleet.client.status(TARGET));
    const [generation, stateVersion] = status.ok
      ? [status.value.targets[0]?.generation, status.value.stateVersion]
      : [];
    if (generation === undefined || stateVersion === undefined) throw new Error(JSON.stringify(status));
    return { generation, stateVersion };
  }

  /** Gives one command and waits for its end. */
  async give(command: Command, killing?: 'killing'): Promise<Given> {
    const request: CommandRequest = { ...command, operationId: freshId(), target: TARGET, expect: await this.look() };
    const death = killing && sleep(randomInt(12)).then(() => this.kill());
    const answers = await Promise.all(Array.from({ length: killing ? AT_ONCE : 2 }, () => this.ask(request)));
    await death;
    const news = answers.filter((one) => one.ok && !one.value.repeated);
    if (new Set(answers.map(wordOf)).size !== 1 || news.length > 1) this.disagreements += 1;
    const first = answers.at(0);
    if (first === undefined) throw new Error('nobody asked');
    // The daemon's own command for its observer may have come between. The history shows that this one never ran.
    if (wordOf(first) === 'state-changed') return this.give(command);
    if (!first.ok) throw new Error(JSON.stringify(first));
    for (;;) {
      const view = await this.#answered(() => this.fleet.client.transaction(first.value.transaction));
      const switched = view.ok ? view.value.switched : undefined;
      if (!view.ok || view.value.result !== null)
        return { request, receipt: { ...first.value, ...(switched && { switched }) } };
      await sleep(5);
    }
  }

  async #answered<T>(ask: () => Promise<Answer<T>>): Promise<Answer<T>> {
    for (let tries = 0; tries < 100; tries += 1) {
      const answer = await ask();
      if (answer.ok || answer.refusal.code !== 'daemon-unreachable') return answer;
      this.unanswered += 1;
      await this.#pid;
    }
    throw new Error('no daemon answers');
  }
}

const wordOf = (answer: Answer<OperationReceiptAnswer>): string =>
  answer.ok ? answer.value.transaction : answer.refusal.code;

/** What the store's own file says, past the daemon. */
function storeOf({ work }: Fleet) {
  using database = new DatabaseSync(join(work, 'state/records.sqlite'), { readOnly: true });
  const column = (query: string): unknown[] =>
    database
      .prepare(query)
      .all()
      .map((row) => Object.values(row)[0]);
  const entries = (kind: string): string => `history WHERE subject = '${TARGET}' AND entry ->> 'kind' = '${kind}'`;
  const receipts = `record WHERE kind = 'operation' AND value ->> 'target' = '${TARGET}'`;
  return {
    bytes: Number(column('PRAGMA page_count')[0]) * Number(column('PRAGMA page_size')[0]),
    operations: Number(column(`SELECT count(*) FROM ${receipts}`)[0]),
    accepted: column(`SELECT entry ->> '$.body.operation' FROM ${entries('command.accepted')} ORDER BY sequence`),
    admissions: Number(column(`SELECT count(*) FROM ${entries('target.admitted')}`)[0]),
  };
}
