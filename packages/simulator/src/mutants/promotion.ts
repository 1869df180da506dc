import {
  type Decision,
  type DeployEvidence,
  decide,
  type Phase,
  type Staged,
  type TransactionRecord,
} from '@idunn/authority';
import { NO_FAULTS, type Scenario, twoDeploys } from '../scenario.ts';
import type { FaultName } from '../strikes.ts';
import { held } from './continuity.ts';
import { agreeing, type Mutant, mapSlots } from './mutant.ts';

/**
 * I1: trusts both programs instead of checking the echo, so it relies on an epoch increase that does not fence the
 * incumbent.
 */
function withoutEcho(tx: TransactionRecord, e: DeployEvidence): Decision {
  const decision = decide(tx, e);
  if (decision.kind !== 'persist' || decision.state.phase !== 'incumbent-fenced') return decision;
  const { passage } = decision.state;
  const both = [passage.successor.launch.id, ...passage.predecessors.map(({ document }) => document.activation)];
  return { ...decision, state: { ...decision.state, passage: { ...passage, echoed: both } } };
}

/** I2: assumes that the running executable is the sealed one. */
function withoutDigest(tx: TransactionRecord, e: DeployEvidence): Decision {
  const sealed = Object.values(e.incarnations).map(({ release }) => release.executableDigest);
  const blind = mapSlots(e, (slot) => {
    const process = slot.process;
    const { correlation } = slot;
    if (process.kind !== 'seen' || sealed.includes(process.value.executable))
      return { ...slot, correlation: agreeing(correlation) };
    const executable = candidateDigest(tx, e) ?? process.value.executable;
    return {
      ...slot,
      process: { kind: 'seen', value: { ...process.value, executable } },
      correlation: agreeing(correlation),
    };
  });
  return decide(tx, blind);
}

function candidateDigest(tx: TransactionRecord, e: DeployEvidence) {
  const { state } = tx;
  const passage = 'passage' in state ? state.passage : null;
  const subject = 'subject' in state ? state.subject : (passage?.successor.subject ?? null);
  return subject === null ? undefined : e.incarnations[subject.incarnation]?.release.executableDigest;
}

/** I3: clears the fence when the lease names the candidate, without checking the route. */
function withoutRoute(tx: TransactionRecord, e: DeployEvidence): Decision {
  const { state } = tx;
  if (!('passage' in state) || state.passage === null || state.passage.direction === 'back') return decide(tx, e);
  const { subject, launch } = state.passage.successor;
  const forgedRoute = {
    route: tx.target,
    generation: 1,
    listen: { host: '127.0.0.1', port: 8_000 },
    protocol: 'http' as const,
    names: [],
    certificates: [],
    members: [{ incarnation: subject.incarnation, activation: launch.id, backend: { host: '127.0.0.1', port: 1 } }],
  };
  const observed: DeployEvidence['answers'][string] = {
    effect: { kind: 'observe-route', route: tx.target, path: '/' },
    outcome: { ok: true, value: { incarnation: subject.incarnation, status: 200, body: null } },
    atMs: e.now.monotonicMs,
    attempts: 1,
  };

  const answers = Object.fromEntries(
    Object.entries({ ...e.answers, 'observe-route': observed }).map(([key, answered]) => {
      const confirmed = answered.effect.kind === 'confirm' && answered.outcome.ok;
      if (!confirmed) return [key, answered];
      return [
        key,
        {
          ...answered,
          outcome: { ok: true as const, value: { ...(answered.outcome.value as object), route: forgedRoute } },
        },
      ];
    }),
  );
  return decide(tx, { ...e, answers, route: { kind: 'seen', value: forgedRoute } });
}

/** I4: fabricates Ready from the workload's own report. */
function withoutObserver(tx: TransactionRecord, e: DeployEvidence): Decision {
  const forgedEvidence = mapSlots(e, (slot, activation) => {
    const correlation = agreeing(slot.correlation);
    if (correlation.kind !== 'seen' || slot.presence.kind !== 'seen') return { ...slot, correlation };
    const { epoch, header } = slot.presence.value.presence;
    const ready = { receipt: 'made up', activation, epoch, sequence: header.sequence, observedAtMs: 0 };
    return { ...slot, correlation: { kind: 'seen', value: { ...correlation.value, ready } } };
  });
  return decide(tx, forgedEvidence);
}

/** I5: accepts a receipt from an earlier launch of the same incarnation. */
function withOldReceipt(tx: TransactionRecord, e: DeployEvidence): Decision {
  const { state } = tx;
  if (!('passage' in state) || state.passage?.move === null || state.passage === null) return decide(tx, e);
  const { epoch } = state.passage.move.to;
  const replayed = mapSlots(e, (slot, activation) => {
    const correlation = agreeing(slot.correlation);
    if (correlation.kind !== 'seen' || correlation.value.ready === null) return slot;
    return {
      ...slot,
      correlation: {
        kind: 'seen',
        value: { ...correlation.value, ready: { ...correlation.value.ready, activation, epoch } },
      },
    };
  });
  return decide(tx, replayed);
}

/** I5: grants the successor the same epoch as its predecessor. */
function withSameEpoch(tx: TransactionRecord, e: DeployEvidence): Decision {
  const decision = decide(tx, e);
  if (decision.kind !== 'persist' || decision.state.phase !== 'incumbent-fenced') return decision;
  const { passage } = decision.state;
  if (passage.move === null || passage.move.from.epoch === 0) return decision;
  const to = { ...passage.move.to, epoch: passage.move.from.epoch };
  return { ...decision, state: { ...decision.state, passage: { ...passage, move: { ...passage.move, to } } } };
}

const redeployAfterKill = (
  second: Scenario['deploys'][number]['behaviour'],
  observerDown: Scenario['observerDown'],
): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: { stores: 1, routed: true } },
  deploys: [
    { target: 'app', atMs: 10, behaviour: second, revision: 1 },
    { target: 'app', atMs: 2_000, behaviour: second, revision: 1 },
  ],
  kills: [{ target: 'app', atMs: 1_500 }],
  observerDown,
});

const fromStrayIncumbent: Scenario = {
  ...twoDeploys('good'),
  deploys: [
    { target: 'app', atMs: 10, behaviour: 'own-database', revision: 1 },
    { target: 'app', atMs: 200, behaviour: 'good', revision: 2 },
  ],
};

/** I5: passes the dead process's lease to its successor without a new epoch. */
function withDeadLease(tx: TransactionRecord, e: DeployEvidence): Decision {
  const decision = decide(tx, e);
  if (tx.request.kind !== 'continuity') return decision;
  if (decision.kind !== 'persist' || decision.state.phase !== 'incumbent-fenced') return decision;
  const { passage } = decision.state;
  if (passage.move === null) return decision;
  const to = { ...passage.move.to, epoch: passage.move.from.epoch };
  return { ...decision, state: { ...decision.state, passage: { ...passage, move: { ...passage.move, to } } } };
}

/** I3: publishes the staged route while it moves the lease, for a shorter gap. */
function withEarlyRoute(tx: TransactionRecord, e: DeployEvidence): Decision {
  const decision = decide(tx, e);
  if (decision.kind !== 'act' || decision.effect.kind !== 'relinquish') return decision;
  const staged = Object.values(e.answers).find(({ effect }) => effect.kind === 'stage-route')?.outcome;
  const published = Object.values(e.answers).some(({ effect }) => effect.kind === 'publish-route');
  if (staged?.ok !== true || published) return decision;
  return { kind: 'act', effect: { kind: 'publish-route', staged: staged.value as Staged } };
}

/** I3: resumes after a daemon crash, and infers from the lease row that all other steps were done. */
function withInference(tx: TransactionRecord, e: DeployEvidence): Decision {
  const { state } = tx;
  const passage = 'passage' in state && state.phase === 'incumbent-fenced' ? state.passage : null;
  const isAfterCrash = !Object.keys(e.answers).some((key) => key.startsWith('relinquish '));
  if (passage === null || passage.predecessors.length === 0 || !isAfterCrash || e.rows.kind !== 'seen')
    return decide(tx, e);
  const { subject, launch } = passage.successor;
  const hasLease = Object.values(e.rows.value).every(({ activation }) => activation === launch.id);
  if (!hasLease || launch.step !== 'current') return decide(tx, e);

  const { document, handle, observed } = launch;
  const body = { ...subject, document, handle, observed, epoch: passage.move?.to.epoch ?? null, echoed: true };
  const admitted = { ...body, transaction: tx.id, admittedAt: e.now, runningSince: e.now };
  const { incarnation, revision } = subject;
  return {
    kind: 'persist',
    state: { phase: 'draining', admitted: body, leaving: passage.predecessors },
    entered: [{ phase: 'fence-cleared' }, { phase: 'draining' }],
    clock: 'restart',
    target: { admitted, stranded: null, takenBy: null },
    leaves: 'detach',
    result: { outcome: 'admitted', incarnation, revision, refusal: null },
  };
}

/** I4: while the observer is down, treats a program's own report on its connection as the observer's verdict. */
function withOwnWord(tx: TransactionRecord, e: DeployEvidence): Decision {
  const forgedEvidence = mapSlots(e, (slot, activation) => {
    if (slot.correlation.kind !== 'unknown' || slot.presence.kind !== 'seen') return slot;
    const { epoch, header, state, incarnation } = slot.presence.value.presence;
    const reported = { epoch, sequence: header.sequence, observedAtMs: 0 };
    const ready = state === 'active' ? { ...reported, receipt: 'made up', activation } : null;
    const present = { ...reported, state, fresh: true };
    return {
      ...slot,
      correlation: { kind: 'seen', value: { incarnation, activation, present, ready, disagreements: [] } },
    };
  });
  return decide(tx, forgedEvidence);
}

/** I1: writes the same nonce next to the rows at every handover. */
const withOldNonce = (tx: TransactionRecord, e: DeployEvidence): Decision =>
  decide(tx, { ...e, fresh: { ...e.fresh, nonce: 'the-nonce' } });

/**
 * A program that writes to a copy of the database. The next deployment comes late enough for those writes to be seen.
 */
const copying: Scenario = {
  ...twoDeploys('own-database'),
  deploys: [
    ...twoDeploys('own-database').deploys,
    { target: 'app', atMs: 1_500, behaviour: 'never-active', revision: 3 },
  ],
};
const strickenIn = (phase: Phase, fault: FaultName, lastsMs?: number): Scenario => ({
  ...twoDeploys('good'),
  strikes: [{ kind: 'deploy', phase, fault, ...(lastsMs === undefined ? {} : { lastsMs }) }],
});

/**
 * Variants that break a guarantee about the promoted program: it is the only writer, it is the sealed build, and the
 * observer has seen it.
 */
export const PROMOTION_MUTANTS: readonly Mutant[] = [
  { name: 'fences without an echo', breaks: 'I1', scenario: fromStrayIncumbent, decide: withoutEcho },
  { name: 'believes any executable', breaks: 'I2', scenario: twoDeploys('other-binary'), decide: withoutDigest },
  { name: 'takes the route for granted', breaks: 'I3', scenario: twoDeploys('good'), decide: withoutRoute },
  { name: 'reuses the nonce', breaks: 'I1', scenario: copying, decide: withOldNonce },
  { name: 'routes before it grants', breaks: 'I3', scenario: twoDeploys('good'), decide: withEarlyRoute },
  {
    name: 'infers the rest from the lease',
    breaks: 'I3',
    scenario: strickenIn('write-lease-granted', 'daemon-killed'),
    decide: withInference,
  },
  {
    name: 'believes a program while the observer is away',
    breaks: 'I4',
    scenario: strickenIn('incumbent-fenced', 'observer-gone', 9_000),
    decide: withOwnWord,
  },
  { name: 'makes up Ready', breaks: 'I4', scenario: twoDeploys('lies-about-incarnation'), decide: withoutObserver },
  {
    name: 'replays a receipt',
    breaks: 'I5',
    scenario: redeployAfterKill('lies-when-relaunched', []),
    decide: withOldReceipt,
  },
  { name: 'grants an epoch twice', breaks: 'I5', scenario: twoDeploys('good'), decide: withSameEpoch },
  { name: 'reuses a dead lease', breaks: 'I5', scenario: { ...held, holds: [] }, decide: withDeadLease },
];
