import {
  type ChannelPort,
  digestSchema as digest,
  incarnationSchema,
  type JobPort,
  type JobProcess,
  type LaunchRequest,
  type NextLaunch,
  type WorkloadHandle,
  type WorkloadPort,
  warningsSchema,
} from '@idunn/authority';
import { activationSchema, expectedSchema, observedRuntimeSchema } from '@idunn/readiness';
import { z } from 'zod';
import * as is from './common-shapes.ts';
import { count, done, evidence, handle, list, name, nothing, object, outcome, text } from './common-shapes.ts';
import { type CallRows, type CallSubject, ofTarget } from './row.ts';

export interface CarriedWorkload
  extends Omit<WorkloadPort, 'capabilities' | 'subscribe' | 'watch' | 'confirm' | 'scale' | 'pods' | 'podOwners'> {
  watch(handle: WorkloadHandle): Promise<void>;
}
export type CarriedChannel = Omit<ChannelPort, 'presence' | 'listened' | 'subscribe'>;

const ofActivation = (activation: string): CallSubject => ({ activation });
const ofBoth = (target: string, activation: string): CallSubject => ({ target, activation });
const ofHandle = ({ target, activation }: WorkloadHandle): CallSubject => ({ target, activation });
const ofJob = ({ activation }: JobProcess): CallSubject => ({ activation });
const ofProgram = ({ target, activation, launch, state }: Omit<LaunchRequest, 'requestId' | 'start'>): CallSubject => ({
  ...ofBoth(target, activation.activation),
  launch,
  state,
});
type Parts = Required<Pick<CallSubject, 'launch' | 'state' | 'health'>>;
const partsOf = ({ launch, state, health }: Parts): Parts => ({ launch, state, health });
const names = (answer: Pick<WorkloadHandle, 'target' | 'activation'>, target: string, activation: string): boolean =>
  answer.target === target && answer.activation === activation;

const ms = z.number();
const start = z.enum(['embedded', 'overlapping', 'gated']);
const { launch, health } = is;
const run = { name, run: count };
const companion = z.union([
  object({ ...run, state: z.enum(['starting', 'running']), pid: count.nullable(), runningMs: ms }),
  object({ ...run, state: z.literal('ended'), how: text, asked: z.literal(true).exactOptional() }),
]);
const job = object({ activation: name, job: name });
const flag = z.literal(true).exactOptional();
const stopped = z.union([
  object({ kind: z.literal('gone'), proof: z.enum(['tree-empty', 'single-process']), forced: z.boolean() }),
  object({ kind: z.literal('parent-gone') }),
  is.notKnown,
]);
const next = object({ target: name, release: digest, launch, state: is.state.nullable() }).optional();
/** A stop reads the Compose model of the next launch. Its secrets are optional, so that they never block the stop. */
const ofNext = (following: NextLaunch | undefined): CallSubject =>
  following === undefined ? {} : { optionalSecrets: following.launch.secrets };

export const workload: CallRows<CarriedWorkload> = {
  mint: {
    args: z.tuple([
      object({
        requestId: text,
        activation: name,
        incarnation: incarnationSchema,
        expected: expectedSchema,
        launch,
        state: is.state.nullable(),
        health,
        start,
        takenPorts: list(count),
        ahead: z.literal(true).exactOptional(),
        runtimeRoot: text.exactOptional(),
      }),
    ]),
    answer: outcome(activationSchema),
    about: ({ expected, activation, runtimeRoot, ...asked }) => ({
      ...ofBoth(expected.target, activation),
      ...partsOf(asked),
      ...(runtimeRoot !== undefined && { paths: [runtimeRoot] }),
    }),
    fits: (made, [{ expected, activation, incarnation }]) =>
      !made.ok || (names(made.value, expected.target, activation) && made.value.incarnation === incarnation),
    turn: 'holds',
  },
  start: {
    args: z.tuple([
      object({ ...is.program, requestId: text, start, runsOneOffs: flag, isBehindData: flag, retriesRepairs: flag }),
    ]),
    answer: outcome(handle),
    about: ofProgram,
    fits: (started, [{ target, activation }]) => !started.ok || names(started.value, target, activation.activation),
    turn: 'holds',
  },
  // A stop names one exact process, so later calls need not wait for its grace period.
  stop: {
    args: z.tuple([handle, ms, next]),
    answer: stopped,
    about: (one, _graceMs, following) => ({ ...ofHandle(one), ...ofNext(following) }),
    turn: 'waits',
  },
  stopKept: {
    args: z.tuple([name, ms, next]),
    answer: stopped,
    about: (target, _graceMs, following) => ({ target, ...ofNext(following) }),
    turn: 'waits',
    optional: true,
  },
  removeStopped: {
    args: z.tuple([name]),
    answer: stopped,
    about: (target) => ({ target }),
    turn: 'waits',
    optional: true,
  },
  startWarnings: { args: z.tuple([name]), answer: list(text), about: ofActivation, optional: true },
  retire: { args: z.tuple([name, name]), answer: nothing, about: ofBoth, turn: 'holds' },
  rehearse: {
    args: z.tuple([
      object({
        requestId: text,
        target: name,
        release: digest,
        launch,
        state: is.state,
        health,
        rehearsal: is.rehearsal,
        copyOf: text.exactOptional(),
        timed: z.literal(true).exactOptional(),
        ...is.inspectionAsked,
      }),
    ]),
    answer: outcome(
      z.union([
        z.literal('passed'),
        object({
          warnings: warningsSchema,
          unsaved: is.questions,
          migratesAtStart: z.literal(true).exactOptional(),
          breaksOld: warningsSchema.exactOptional(),
          programMs: z.number().exactOptional(),
          ...is.inspectionAnswered,
        }),
      ]),
    ),
    about: (asked) => ({
      target: asked.target,
      ...partsOf(asked),
      paths: asked.copyOf === undefined ? [] : [asked.copyOf],
    }),
    long: 'shared',
  },
  find: {
    args: z.tuple([name, name]),
    answer: evidence(handle),
    about: ofBoth,
    fits: (found, asked) => found.kind !== 'seen' || names(found.value, ...asked),
    turn: 'waits',
  },
  running: {
    args: z.tuple([name]),
    answer: evidence(list(object({ activation: name, pid: count.nullable() }))),
    about: ofTarget,
    turn: 'waits',
  },
  isParentGone: { args: z.tuple([name, name]), answer: z.boolean(), about: ofBoth, turn: 'waits', optional: true },
  launched: {
    args: z.tuple([]),
    answer: evidence(list(object({ target: name, activation: name }))),
    about: () => ({}),
    optional: true,
  },
  observe: { args: z.tuple([handle, digest]), answer: evidence(observedRuntimeSchema), about: ofHandle },
  disagreement: { args: z.tuple([handle]), answer: evidence(text), about: ofHandle, optional: true },
  strayDatabases: {
    args: z.tuple([
      object({ target: name, release: digest, launch, accept: z.array(text).readonly().exactOptional() }),
      name,
    ]),
    answer: warningsSchema.nullable(),
    about: (asked, activation) => ({ ...ofBoth(asked.target, activation), launch: asked.launch }),
    optional: true,
  },
  secretsChanged: {
    args: z.tuple([name, launch, is.state.optional()]),
    answer: z.boolean(),
    about: (activation, asked, inPostgres) => ({ activation, launch: asked, state: inPostgres ?? null }),
    optional: true,
  },
  logTail: { args: z.tuple([name, name, count, name.optional()]), answer: list(text), about: ofBoth },
  lastExit: { args: z.tuple([name]), answer: is.exit, about: ofActivation },
  wasOutOfMemory: { args: z.tuple([name]), answer: z.boolean(), about: ofActivation, optional: true },
  watch: { args: z.tuple([handle]), answer: nothing, about: ofHandle },
  startCompanion: {
    args: z.tuple([
      object({ ...is.program, ...run, sealed: object({ executable: digest.nullable(), entry: digest.nullable() }) }),
    ]),
    answer: outcome(companion),
    about: ofProgram,
    turn: 'holds',
    optional: true,
  },
  stopCompanions: {
    args: z.tuple([name, list(name), ms]),
    answer: done('stopped'),
    about: ofActivation,
    turn: 'waits',
    optional: true,
  },
  companions: {
    args: z.tuple([name, name, list(name)]),
    answer: evidence(list(companion)),
    about: ofBoth,
    turn: 'waits',
    optional: true,
  },
};

export const channel: CallRows<CarriedChannel> = {
  open: { args: z.tuple([handle]), answer: done('open'), about: ofHandle },
  close: { args: z.tuple([name]), answer: nothing, about: ofActivation },
  echo: { args: z.tuple([name, text, ms]), answer: evidence(is.byName(text)), about: ofActivation },
  relinquish: {
    args: z.tuple([name, object({ requestId: text, epoch: count, termMs: ms }), ms]),
    answer: z.union([
      object({ kind: z.literal('relinquished'), lastWriteAtMs: ms.nullable() }),
      object({ kind: z.literal('silent'), because: text }),
    ]),
    about: ofActivation,
    turn: 'waits',
  },
  withdraw: { args: z.tuple([name, text]), answer: nothing, about: ofActivation, turn: 'waits' },
  grant: {
    args: z.tuple([
      name,
      object({ activation: name, stateId: text, epoch: count, overlaps: z.literal(true).exactOptional() }),
    ]),
    answer: done('delivered'),
    about: ofActivation,
    turn: 'holds',
  },
  prepareToAttend: { args: z.tuple([]), answer: nothing, about: () => ({}), optional: true },
  lastReading: { args: z.tuple([name]), answer: z.json(), about: ofActivation, optional: true },
};

export const jobs: CallRows<JobPort> = {
  start: {
    args: z.tuple([
      object({ ...is.program, job: name, bound: object({ processType: name, attempt: name }).exactOptional() }),
    ]),
    answer: done('started'),
    about: (request) => ({ ...ofProgram(request), runsCommand: request.bound !== undefined }),
    turn: 'holds',
  },
  acceptsBound: {
    args: z.tuple([name]),
    answer: done('accepted'),
    about: (target) => ({ target, runsCommand: true }),
    optional: true,
  },
  runs: { args: z.tuple([job]), answer: z.boolean(), about: ofJob, turn: 'waits' },
  ended: {
    args: z.tuple([object({ activation: name, job: name, attempt: name.exactOptional() })]),
    answer: object({ exit: is.exit, isCutOff: z.boolean() }),
    about: ofJob,
    turn: 'waits',
  },
  stop: { args: z.tuple([job, ms]), answer: nothing, about: ofJob, turn: 'waits' },
};
