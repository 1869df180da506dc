// Simulates moves on two machines, with a failure at each step and a crash before and after each write and effect.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type MoveStepResult, partsLeftDown, stepsOf, withResult } from './decide.ts';
import { driveMove } from './drive.ts';
import { MOVE_SCHEMA, type MoveMember, type MoveStep, memberOf, moveSchema, type ServiceMoveRecord } from './record.ts';
import { moveView } from './view.ts';

const CRASH = new Error('the daemon died');
const COMMANDS: readonly string[] = ['stop', 'restore', 'start', 'start-empty'];
const STALE = -1;

function member(target: string, kind: 'server' | 'data' | 'plain'): MoveMember {
  const traits = { isServer: kind === 'server', hasData: kind !== 'plain' };
  return {
    target,
    ...traits,
    bindingFile: '',
    ref: 'abc',
    live: null,
    keepsDatabase: false,
    departure: null,
    backups: {},
  };
}

const SHOP = [member('db', 'server'), member('redis', 'server'), member('worker', 'plain'), member('app', 'data')];
const PROJECT: MoveMember = { ...member('app', 'data'), isForwarded: true, sendsAhead: true };
const APPS = [
  [PROJECT],
  [{ ...member('db', 'data'), sendsAhead: true as const }, PROJECT],
  [member('redis', 'server'), { ...member('app', 'data'), isForwarded: true as const }],
  [member('app', 'plain')],
  [member('app', 'data')],
  [member('redis', 'server'), member('app', 'plain')],
  SHOP,
];

function recordOf(members: readonly MoveMember[], isRecovery = false): ServiceMoveRecord {
  const course = { schema: MOVE_SCHEMA, service: 'app', from: 'old', to: 'new', members, isRecovery } as const;
  const start = { state: 'moving', position: 0, operationId: null, takenAt: null, since: '' } as const;
  const lists = { steps: stepsOf(course), operations: [], visitors: [], notes: [], failures: [] };
  return {
    by: { actor: 'ada', tenant: 'local' },
    ...course,
    ...start,
    ...lists,
  };
}

/** `failing` has the positions of steps. With `isLate`, they fail after their effect. */
type Faults = Readonly<{ failing?: readonly number[]; isLate?: boolean; crashAt?: number }>;

/** A member's data is the number of writes that it holds. The new machine begins with data from an earlier stay. */
class World {
  stored: ServiceMoveRecord;
  bound = 'old';
  points = 0;
  /** What the old machine does with the app's requests while it has no member. */
  requests: 'refused' | 'held' | 'forwarded' = 'refused';
  /** The members of which the new machine has data that was not restored. */
  readonly sent = new Set<string>();
  readonly running = new Map<string, string>();
  readonly #placed = new Map<string, string>();
  readonly #acknowledged = new Map<string, number>();
  readonly #disks = new Map<string, number>();
  readonly #receipts = new Map<string, MoveStepResult>();
  readonly #faults: Faults;

  constructor(members: readonly MoveMember[], faults: Faults, stored = recordOf(members)) {
    this.stored = stored;
    this.#faults = faults;
    for (const { target, hasData } of members) {
      this.running.set(target, 'old');
      if (hasData) this.#acknowledged.set(target, 0);
      this.#disks.set(`old ${target}`, 0).set(`new ${target}`, STALE);
    }
  }

  async run(): Promise<this> {
    try {
      await driveMove(this.stored, {
        save: async (move) => this.#between(() => (this.stored = move)),
        perform: async (move, step, id) => this.#between(() => this.#receipts.get(id) ?? this.#perform(move, step, id)),
        newOperationId: () => `op-${this.points}`,
        now: () => `time-${this.points}`,
      });
      if (this.#faults.crashAt === undefined) moveSchema.parse(this.stored);
      return this;
    } catch (fault) {
      if (fault !== CRASH) throw fault;
      return this.run();
    }
  }

  #between<T>(act: () => T): T {
    if (this.points++ === this.#faults.crashAt) throw CRASH;
    const result = act();
    this.#write();
    if (this.points++ === this.#faults.crashAt) throw CRASH;
    return result;
  }

  /** While any client runs, it writes to everything that runs. */
  #write(): void {
    assert.ok(new Set(this.running.values()).size <= 1, 'the app runs on two machines');
    const hasClient = this.stored.members.some(({ target, isServer }) => !isServer && this.running.has(target));
    for (const [target, count] of this.#acknowledged) {
      const machine = this.running.get(target);
      if (machine === undefined) continue;
      assert.equal(this.#disks.get(`${machine} ${target}`), count, `${target} runs without an acknowledged write`);
      if (!hasClient) continue;
      this.#disks.set(`${machine} ${target}`, count + 1);
      this.#acknowledged.set(target, count + 1);
    }
  }

  #perform(move: ServiceMoveRecord, step: MoveStep, id: string): MoveStepResult {
    const { failing = [], isLate = false } = this.#faults;
    const fails = failing.includes(move.position);
    const file = fails && !isLate ? null : this.#apply(move, step);
    this.#write();
    if (fails && step.kind === 'start') this.running.delete(step.target);
    const arrived = [...this.#placed].flatMap(([target, machine]) => (machine === 'new' ? target : []));
    const refusal = { code: 'backup-failed', reason: 'It broke.', remedy: 'Mend it.' };
    const result: MoveStepResult = fails
      ? { ok: false, refusal, mayHaveWritten: isLate, arrived, isDestinationDestroyed: false }
      : { ok: true, ...(file !== null && { file }) };
    if (COMMANDS.includes(step.kind)) this.#receipts.set(id, result);
    return result;
  }

  #apply(move: ServiceMoveRecord, { kind, target, machine, source = machine }: MoveStep): string | null {
    const [data, file] = [`${machine} ${target}`, `${machine} ${target} ${move.takenAt}`];
    const read = (path = ''): number => this.#disks.get(path) ?? assert.fail(`${kind} finds no file`);
    const backup = memberOf(move, target).backups[source];
    if (kind === 'restore' || kind === 'start') {
      assert.equal(this.bound, machine);
      assert.equal(this.running.get(target) ?? machine, machine, `${target} has two writers`);
      this.#placed.set(target, machine);
    }
    if (kind === 'stop' && memberOf(move, target).isForwarded) assert.equal(this.requests, 'held');
    if (kind === 'hold') this.requests = 'held';
    if (kind === 'forward') {
      assert.equal(this.running.get(target), 'new', 'requests go to a machine without the app');
      this.requests = 'forwarded';
    }
    if (kind === 'settle') {
      if (this.requests === 'held' || machine === 'old') this.requests = 'refused';
      this.sent.clear();
    }
    if (kind === 'send-ahead') {
      assert.equal(this.running.get(target), 'old', 'the app waits for all of its data');
      this.sent.add(target);
    }
    if (kind === 'send-rest') assert.ok(this.sent.has(target));
    if (kind === 'stop') this.running.delete(target);
    if (kind === 'start') this.running.set(target, machine);
    if (kind === 'bind') this.bound = machine;
    if (kind === 'restore') this.#disks.set(data, read(backup));
    const [sends, copies] = [kind === 'send' || kind === 'send-rest', kind === 'back-up' || kind === 'snapshot'];
    if (sends) this.#disks.set(file, read(backup));
    if (copies && !this.#disks.has(file)) this.#disks.set(file, read(data));
    return sends || copies ? file : null;
  }
}

async function assertEnds(
  members: readonly MoveMember[],
  faults: Faults,
  state: string,
  machine: string,
): Promise<void> {
  const { points } = await new World(members, faults).run();
  // The points before a failure are those of the move that succeeds.
  for (let crashAt = (faults.failing?.[0] ?? 0) * 6; crashAt <= points; crashAt++) {
    const { stored, bound, running, requests, sent } = await new World(members, { ...faults, crashAt }).run();
    const places = members.map(() => machine);
    assert.deepEqual([stored.state, bound, [...running.values()]], [state, machine, places], JSON.stringify(faults));
    const failed = faults.isLate ? undefined : stored.steps[faults.failing?.[0] ?? -1]?.kind;
    const forwards = machine === 'new' && members.some(({ isForwarded }) => isForwarded) && failed !== 'forward';
    assert.equal(requests, forwards ? 'forwarded' : 'refused', JSON.stringify(faults));
    if (failed !== 'settle') assert.equal(sent.size, 0);
  }
}

test('I6: a move ends on the new machine with every write, wherever the daemon dies', async () => {
  for (const members of APPS) await assertEnds(members, {}, 'moved', 'new');
});

test('P6: a failed step brings the app back with every write, wherever the daemon dies', async () => {
  for (const members of APPS) {
    for (const [position, { kind }] of recordOf(members).steps.entries()) {
      const [state, machine] = ['forward', 'tidy', 'settle'].includes(kind) ? ['moved', 'new'] : ['returned', 'old'];
      for (const isLate of [false, true]) await assertEnds(members, { failing: [position], isLate }, state, machine);
    }
  }
});

test('I7: every build comes before the first stop, and its failure stops nothing', async () => {
  const { stored } = await new World(SHOP, { failing: [SHOP.length - 1] }).run();
  assert.deepEqual(
    stored.steps.map(({ kind }) => kind),
    ['build', 'build', 'build', 'build', 'settle'],
  );
});

test('a provider still answers while the open requests of its client end', () => {
  const { steps } = recordOf([{ ...PROJECT, target: 'api' }, PROJECT]);
  assert.deepEqual(
    steps.flatMap(({ kind, target }) => (kind === 'hold' ? target : [])),
    ['app', 'api'],
  );
});

test('without a way to the new machine, requests are neither held nor forwarded', () => {
  const move = recordOf([PROJECT]);
  const next = withResult(move, move.steps[0] ?? assert.fail(), { ok: true, unforwarded: 'It cannot.' });
  assert.equal(
    next.steps.map(({ kind }) => kind).join(' '),
    'reach build send-ahead check stop snapshot send-rest bind restore start tidy settle',
  );
  assert.deepEqual([moveView(next).forwards, moveView(next).unforwarded], [undefined, ['It cannot.']]);
});

test('a move of `6cc5d56c` ends either way, with only the steps that that version knows', async () => {
  const members = [member('app', 'data')];
  const kinds = ['build', 'check', 'stop', 'back-up', 'send', 'bind', 'restore', 'start', 'tidy'] as const;
  const steps = recordOf(members).steps.slice(0, kinds.length);
  const stored = moveSchema.parse({ ...recordOf(members), schema: 'idunn.service-move-record/v1', steps });
  for (const [failing, state] of [[[], 'moved'] as const, [[7], 'returned'] as const]) {
    const ended = (await new World(members, { failing }, stored).run()).stored;
    assert.equal(ended.state, state);
    assert.deepEqual(new Set([...ended.steps.map(({ kind }) => kind), ...kinds]), new Set(kinds));
  }
});

test('if the way back fails too, the remedy names no outdated backup', async () => {
  const members = [member('app', 'data')];
  const start = recordOf(members).steps.findIndex(({ kind }) => kind === 'start');
  const { state, refusal } = moveView(
    (await new World(members, { failing: [start, start + 2], isLate: true }).run()).stored,
  );
  assert.equal(state, 'stuck');
  assert.match(
    refusal?.remedy ?? '',
    /idunn backup app\n[^]*--from THAT-BACKUP\n {2}idunn up app --ref abc\n.*give up/,
  );
});

test('a recovery takes nothing from the old machine, and starts the database server before its restore', () => {
  const { steps } = recordOf([member('db', 'server'), { ...member('app', 'data'), backups: { local: '/b' } }], true);
  assert.equal(
    steps.map(({ kind, target }) => `${kind} ${target}`).join(', '),
    'build db, build app, check app, send app, stop app, stop db, bind app, start-empty db, ' +
      'restore app, start app, settle app',
  );
});

test('if the new machine is destroyed on the way back, the first backups return, and the loss is said', async () => {
  const start = recordOf(SHOP).steps.findLastIndex(({ kind }) => kind === 'start');
  const { stored } = await new World(SHOP, { failing: [start], isLate: true }).run();
  const position = stored.steps.findLastIndex(({ kind }) => kind === 'send');
  const [step, refusal] = [stored.steps[position] ?? assert.fail(), stored.failures[0] ?? assert.fail()];
  const failure = { refusal, mayHaveWritten: false, arrived: ['db', 'redis', 'app'], isDestinationDestroyed: true };
  const next = withResult({ ...stored, state: 'returning', position }, step, { ok: false, ...failure });
  assert.match(next.notes.join(), /LOST/);
  assert.equal(
    next.steps.findLastIndex(({ kind }) => kind === 'send'),
    position,
  );
  assert.equal(memberOf(next, 'db').backups['old'], memberOf(stored, 'db').departure);
  assert.notEqual(memberOf(stored, 'db').backups['old'], memberOf(stored, 'db').departure);
});

test('a recovery restores a part that an operator took down, and does not start it', () => {
  const left = (actors: Record<string, string>, earlier?: ServiceMoveRecord): string[] => {
    const records = Object.entries(actors).map(([target, actor]) => ({ target, down: { actor } }));
    return partsLeftDown(recordOf(SHOP), records as never, earlier);
  };
  assert.deepEqual(left({ app: 'idunn', worker: 'ada', db: 'ada', other: 'ada' }), ['worker']);
  assert.deepEqual(left({ worker: 'idunn' }), []);
  assert.deepEqual(left({ app: 'ada', worker: 'ada' }), []);

  const worker: MoveMember = { ...member('worker', 'data'), backups: { local: '/b' }, staysDown: true };
  const first = recordOf([worker, member('app', 'plain')], true);
  assert.match(
    first.steps.map(({ kind, target }) => `${kind} ${target}`).join(),
    /bind app,restore worker,start app,settle app$/,
  );
  assert.deepEqual(left({ app: 'ada', worker: 'ada' }, { ...first, state: 'stuck' }), ['worker']);
});
