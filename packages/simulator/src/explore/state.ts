import { hash } from 'node:crypto';
import type { Memory, TransactionRecord } from '@idunn/authority';
import { EMPTY_HANDS, type Hands } from './draft.ts';
import { distance, IDS, plain } from './plain.ts';
import { nameOf, type Records } from './records.ts';
import type { SmallWorld } from './world.ts';

/** How many more faults of each kind may happen. */
export interface FaultBudget {
  /** Deaths of the engine. */
  readonly crash: number;
  /** Deaths of programs. */
  readonly death: number;
  readonly freeze: number;
  /** Deadlines that pass before what they wait for has come. */
  readonly late: number;
  /** Effects that fail, or whose answer is lost, while the engine runs. */
  readonly miss: number;
}

/** Everything that the next step may depend on, as one value. */
export interface State {
  readonly nowMs: number;
  readonly records: Records;
  readonly world: SmallWorld;
  /** The running engine. `null` between its death and the takeover. */
  readonly memory: Memory | null;
  readonly hands: Hands;
  /** The things that have changed since the engine last decided. `null` means that anything may have changed. */
  readonly about: readonly string[] | null;
  readonly budget: FaultBudget;
}

/** An answer this old makes every retry due. */
export const OLD_MS = 32_000;
/**
 * The decisions treat all attempts from this number on alike: the backoff has reached its cap, and the retries their
 * limit.
 */
const ATTEMPTS_CAP = 8;

export interface Sealed {
  readonly state: State;
  /** A fingerprint that is equal for states that behave alike. */
  readonly print: string;
  /** Returns an identifier with this prefix that the state does not use. */
  readonly unused: (prefix: string) => string;
}

/** Removes unreachable parts from a state, and computes its fingerprint. */
export function seal(whole: State): Sealed {
  const { nowMs, memory, budget } = whole;
  const { programs, minted, spent, ...world } = whole.world;
  const living = Object.fromEntries(Object.entries(programs).filter(([, { alive }]) => alive));
  const hands = memory === null ? EMPTY_HANDS : whole.hands;

  // An identifier is reachable if these roots, or the engine's channels, watches or notices, mention it.
  const rootsText = [
    recordsText(whole.records, nowMs),
    plain({ ...world, living, budget }, nowMs),
    ...Object.entries(memory?.lanes ?? {}).map(([id, run]) => runText(id, run, nowMs, memory?.due === true)),
    memory === null ? 'dead' : restartText(memory, nowMs),
    memory?.due === true ? (whole.about?.join() ?? 'anything') : '',
  ].join('\n');
  const ids = new Set([...(rootsText.match(IDS) ?? []), ...hands.channels, ...hands.watched, ...hands.notices]);
  const isReachable = (text: string): boolean => (text.match(IDS) ?? []).every((id) => ids.has(id));
  const onlyReachable = <T>(byId: Readonly<Record<string, T>>): Readonly<Record<string, T>> => {
    const entries = Object.entries(byId);
    const reachable = entries.filter(([id]) => isReachable(id));
    return reachable.length === entries.length ? byId : Object.fromEntries(reachable);
  };

  const state: State = {
    ...whole,
    records: reachableRecords(whole.records, isReachable),
    world: {
      ...world,
      programs: onlyReachable(programs),
      minted: onlyReachable(minted),
      spent: spent.filter(isReachable),
    },
    memory: memory === null ? null : withReachableAnswers(memory, isReachable),
    hands,
  };

  const rename = renamer();
  const dead = Object.entries(state.world.programs).filter(([, { alive }]) => !alive);
  const sets = [
    ...Object.values(hands),
    dead.map(([id, { said }]) => `${id} ${said?.state} ${said?.epoch} ${said?.sequence}`),
    Object.keys(state.world.minted),
    state.world.spent,
  ];
  const text = [
    rename(rootsText),
    ...sets.map((set: readonly string[]) => set.map(rename).sort().join()),
    ...relevantAnswers(state, nowMs).map(
      ({ texts, ordered }) => `${texts.map(rename).sort().join()}|${ordered.map(rename).join()}`,
    ),
  ].join('\n');
  return { state, print: hash('sha1', text, 'base64'), unused: unusedIn(ids) };
}

/** Renumbers identifiers in order of appearance, because their actual numbers do not matter. */
function renamer(): (text: string) => string {
  const names = new Map<string, string>();
  return (text) =>
    text.replace(IDS, (id) => {
      const alias = names.get(id) ?? `${id.slice(0, id.indexOf('-'))}#${names.size}`;
      names.set(id, alias);
      return alias;
    });
}

const unusedIn =
  (ids: ReadonlySet<string>) =>
  (prefix: string): string => {
    for (let number = 1; ; number += 1) if (!ids.has(`${prefix}-${number}`)) return `${prefix}-${number}`;
  };

/** Records that are only read by name. They are dropped with the last reference to them. */
const NAMED_KINDS = ['activation ', 'transaction ', 'switch ', 'ready-proof ', 'incident '];

function reachableRecords(records: Records, isReachable: (name: string) => boolean): Records {
  const gone = [...records.keys()].filter(
    (name) => NAMED_KINDS.some((kind) => name.startsWith(kind)) && !isReachable(name),
  );
  if (gone.length === 0) return records;
  return new Map([...records].filter(([name]) => !gone.includes(name)));
}

function withReachableAnswers(memory: Memory, isReachable: (key: string) => boolean): Memory {
  const reachableAnswers = (answers: Memory['vigil']['answers']) => answers.filter(([key]) => isReachable(key));
  const runs = Object.entries(memory.lanes).map(([id, run]) => [
    id,
    { ...run, answers: reachableAnswers(run.answers) },
  ]);
  return {
    ...memory,
    lanes: Object.fromEntries(runs),
    vigil: { ...memory.vigil, answers: reachableAnswers(memory.vigil.answers) },
  };
}

/**
 * The text of the target's record, continuity's record and the open transactions. All other records are only written.
 */
function recordsText(records: Records, nowMs: number): string {
  let text = '';
  for (const [name, value] of records) {
    if (name.startsWith('target ')) text += plain(value, nowMs);
    else if (name.startsWith('continuity ') || name.startsWith('rollout ')) text += plain(value, nowMs);
    else if (name.startsWith('transaction ')) text += transactionText(value as unknown as TransactionRecord, nowMs);
  }
  return text;
}

function transactionText(tx: TransactionRecord, nowMs: number): string {
  const { id, request, state, clock, freezes, result, ended } = tx;
  if (ended) return '';
  const outcome = result === null ? '-' : `${result.outcome} ${result.refusal?.code ?? ''}`;
  const elapsedMs = distance(clock.startedAt.monotonicMs + clock.pausedMs, clock.frozenSince?.monotonicMs ?? nowMs);
  const lastFreeze = freezes.at(-1);
  const freeze =
    lastFreeze === undefined ? '-' : `${lastFreeze.phase} ${lastFreeze.record} ${lastFreeze.admittedAt !== null}`;
  const progress = `${plain(state, nowMs)} ${elapsedMs} ${clock.frozenSince !== null}`;
  return `${id} ${request.kind} ${progress} ${freeze} ${outcome};`;
}

type RunMemory = Memory['lanes'][string];

function runText(id: string, run: RunMemory, nowMs: number, isDue: boolean): string {
  const { reached, receipts, running, readings, readAtMs, waiting } = run;
  const marks = Object.entries(reached).map(([phase, atMs]) => `${phase} ${distance(atMs, nowMs)}`);
  const until = isDue || waiting === null ? '-' : waitText(waiting.wait, nowMs);
  const age = readings === null ? '-' : distance(readAtMs, nowMs);
  return `${id} ${marks.join()} ${plain([receipts, running, readings], nowMs)} ${age} ${until};`;
}

const waitText = ({ untilMs, wakeAtMs }: NonNullable<RunMemory['waiting']>['wait'], nowMs: number): string =>
  `${untilMs === null ? '-' : distance(untilMs, nowMs)} ${wakeAtMs !== null && wakeAtMs !== untilMs}`;

function restartText({ vigil: restarts, due }: Memory, nowMs: number): string {
  const { process, heard, running, rest } = restarts;
  const attempt = rest?.attemptAtMs ?? null;
  const resting = due ? '' : `${rest?.wakeAtMs !== null} ${attempt === null ? '-' : distance(attempt, nowMs)}`;
  return `${due} ${process.kind} ${heard?.activation} ${plain(running, nowMs)} ${resting}`;
}

interface AnswerTexts {
  readonly texts: readonly string[];
  /** The keys of answers whose order matters, because a decision compares them. */
  readonly ordered: readonly string[];
}

/** The texts of the effects' answers, without the answers that no later decision reads. */
function relevantAnswers({ memory, records }: State, nowMs: number): readonly AnswerTexts[] {
  if (memory === null) return [];
  const runs = Object.entries(memory.lanes).map(([id, { answers }]) => {
    const tx = records.get(nameOf('transaction', id)) as unknown as TransactionRecord;
    return answerTexts(
      answers.filter(([key]) => isLookedAt(tx.state, key)),
      nowMs,
      tx.state,
    );
  });
  return [...runs, answerTexts(memory.vigil.answers, nowMs, null)];
}

function answerTexts(answers: Memory['vigil']['answers'], nowMs: number, deployState: DeployState | null): AnswerTexts {
  const relaunches =
    deployState !== null &&
    'passage' in deployState &&
    deployState.passage !== null &&
    deployState.passage.relaunches > 0;
  const texts = answers.map(([key, { effect, outcome, atMs, attempts }]) => {
    const outcomeText = outcome.ok ? (VALUED.test(key) ? plain(outcome.value, nowMs) : 'ok') : outcome.refusal.code;
    const value = effect.kind === 'share' ? `${plain(effect, nowMs)} ${outcomeText}` : outcomeText;
    const isRepeated = REPEATED.test(key) || (relaunches && key.startsWith('start '));
    if (outcome.ok && !isRepeated) return `${key}:${value}`;
    const age = nowMs - atMs >= OLD_MS ? 'old' : distance(atMs, nowMs);
    return `${key}:${value} ${outcome.ok ? '' : Math.min(attempts, attemptsCap(key, deployState))} ${age}`;
  });
  return { texts, ordered: answers.filter(([key]) => COMPARED.test(key)).map(([key]) => key) };
}

/**
 * The number of attempts above which the fingerprint no longer distinguishes counts. Before a handover, the candidate's
 * channel is retried until it opens, so its count does not matter. The incumbent's channel gets three attempts.
 */
function attemptsCap(key: string, deployState: DeployState | null): number {
  if (deployState === null || 'passage' in deployState || !key.startsWith('open-channel ')) return ATTEMPTS_CAP;
  return 'launch' in deployState && key.endsWith(` ${deployState.launch?.id}`) ? 1 : 3;
}

type DeployState = TransactionRecord['state'];

/** Effects whose answers matter only in these phases. */
const PHASES_OF: readonly (readonly [RegExp, readonly DeployState['phase'][]])[] = [
  [/^plan$/, ['planned']],
  [/^materialize$/, ['materialized']],
  [/^(?:seal|rehearse)$/, ['sealed']],
  [/^publish-expected /, ['expected-published']],
  [/^write-claim /, ['activation-issued', 'candidate-started', 'activation-observed', 'warming']],
];
/** The effects that finish a transaction. */
const FINISHING_EFFECTS =
  /^(?:open-requests|end-process|demote|withdraw|retire|release-route|publish-activation|diagnosis|share)/;

function isLookedAt({ phase }: DeployState, key: string): boolean {
  if (phase === 'draining' || phase === 'aborting') return FINISHING_EFFECTS.test(key);
  const restriction = PHASES_OF.find(([kind]) => kind.test(key));
  return restriction === undefined || restriction[1].includes(phase);
}

/** Effects whose order a decision compares. */
const COMPARED = /^(?:publish-route|hold-route|in-flight)/;
/** Effects that are repeated after a moment even if they succeeded. */
const REPEATED = /^(?:observe|confirm|swap|end-process|in-flight|open-requests|hold-route|share)/;
/** Effects whose answer carries a value beyond success. */
const VALUED = new RegExp(
  '^(?:observe|confirm|swap|relinquish|echo|end-process|in-flight|open-requests|' +
    'mint|start|stage-route|diagnosis|share)',
);
