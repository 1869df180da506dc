import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CompanionRun } from '../../ports/companion-port.ts';
import { answered, CANDIDATE, evidence, HANDOVER, laterBy, NEW, OLD, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { decideBy } from '../steps/steps.ts';
import { startCompanions, unsettled } from './companions.ts';
import { handoverContext } from './context.ts';
import { type HandoverContext } from './progress.ts';

const { launch } = NEW.plan;
const worker = {
  name: 'w',
  program: launch.program,
  args: [],
  settleMs: 100,
  rehearsed: true,
  onExit: 'restart-process',
} as const;
const { document } = CANDIDATE;
const effect = { kind: 'start-companion', subject: NEW.subject, document, name: 'w', run: 1, back: false } as const;
const ran = (runningMs: number, state: 'starting' | 'running' = 'running'): CompanionRun => ({
  name: 'w',
  run: 1,
  state,
  pid: 9,
  runningMs,
});

function context(run: CompanionRun | null, more: Partial<DeployEvidence> = {}): HandoverContext {
  const e = evidence({ answers: run === null ? {} : answered([effect, run]), ...more });
  const h = handoverContext(transaction(HANDOVER), e, HANDOVER, HANDOVER.passage);
  return { ...h, plan: { ...h.plan, launch: { ...launch, companions: [worker] } } };
}
const next = (h: HandoverContext) => decideBy(startCompanions(h));

test('I2: a deployment goes on only when its companion is proven and has run for its settling time', () => {
  assert.deepEqual(next(context(null)), { kind: 'act', effect });
  assert.equal(next(context(ran(40)))?.kind, 'wait');
  assert.deepEqual(next(context(ran(40), { now: laterBy(60) })), { kind: 'act', effect });
  assert.equal(next(context(ran(500, 'starting')))?.kind, 'wait');
  assert.equal(next(context(ran(100))), undefined);
});

test('a companion that ends fails the deployment, and the refusal names it', () => {
  const failed = next(context({ name: 'w', run: 1, state: 'ended', how: 'exited with code 3' }));
  assert.ok(failed?.kind === 'failure');
  assert.deepEqual([failed.why.code, failed.why.detail], ['process-exited', { process: 'w' }]);
  assert.match(failed.why.reason, /w exited with code 3/);
});

test('I9: a restart and a return wait for no companion', () => {
  for (const kind of ['restart', 'return'] as const) assert.equal(next({ ...context(null), kind }), undefined);
});

test('a missed deadline names a companion only if it waited for one', () => {
  const runs = [null, ran(500, 'starting'), ran(100)];
  assert.deepEqual(
    runs.map((run) => unsettled(context(run))),
    [null, 'w', null],
  );
});

test('old jobs end before the route holds too, so that a slow one fails no request', () => {
  const { plans } = evidence({});
  const schedule = { cron: '@daily', timeZone: 'UTC' };
  const job = { id: 'j', program: launch.program, args: [], schedule, overlap: 'skip', timeoutMs: 1 } as const;
  const old = { ...OLD.plan, launch: { ...OLD.plan.launch, jobs: [job] } };
  const e = evidence({ plans: { ...plans, [OLD.subject.plan]: old } });
  const { stopMs } = NEW.plan.deadlines;
  const stop = { kind: 'stop-companions', activation: 'act-old', names: ['j'], graceMs: stopMs };
  assert.deepEqual(decide(transaction(HANDOVER), e), { kind: 'act', effect: stop, reached: 'incumbent-fenced' });
  const { untilMs } = handoverContext(transaction(HANDOVER), e, HANDOVER, HANDOVER.passage);
  assert.equal(untilMs, (context(null).untilMs ?? 0) + stopMs);
});

test('old companions end before the route holds, and their time comes on top of the deadline', () => {
  const { plans } = evidence({});
  const old = { ...OLD.plan, launch: { ...OLD.plan.launch, companions: [worker] } };
  const e = evidence({ plans: { ...plans, [OLD.subject.plan]: old } });
  const { stopMs } = NEW.plan.deadlines;
  const stop = { kind: 'stop-companions', activation: 'act-old', names: ['w'], graceMs: stopMs };
  assert.deepEqual(decide(transaction(HANDOVER), e), { kind: 'act', effect: stop, reached: 'incumbent-fenced' });
  const { untilMs } = handoverContext(transaction(HANDOVER), e, HANDOVER, HANDOVER.passage);
  assert.equal(untilMs, (context(null).untilMs ?? 0) + stopMs);
});
