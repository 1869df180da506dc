import { Readable } from 'node:stream';
import {
  databaseFindingsSchema,
  digestSchema as digest,
  incarnationSchema,
  inspectionOrdersSchema,
  inspectionSchema,
  type MigrationPort,
  type RestorePort,
  replayedPageSchema,
  replayOrdersSchema,
  type StateChange,
  undoOutlookSchema,
} from '@idunn/authority';
import type { HostBackups, LocatedBackups } from '@idunn/host';
import { restoreSourceOf } from '@idunn/kernel';
import { backupTrial, backup as shownBackup } from '@idunn/schemas/backup';
import { z } from 'zod';
import { backupPaths } from './backup-path-calls.ts';
import {
  byName,
  count,
  done,
  droppedData,
  evidence,
  inspectionAnswered,
  inspectionAsked,
  launch,
  list,
  name,
  nothing,
  object,
  outcome,
  plan,
  questions,
  rehearsal,
  state,
  text,
  typed,
} from './common-shapes.ts';
import { claim } from './lease-calls.ts';
import type { CallRows, CallSubject } from './row.ts';
import { fromReadable, type RemoteStreams, type ServedStreams } from './streams.ts';
import { sendUpload, serveUpload } from './uploads.ts';

// These calls do not block the target's other calls. Each may take hours, and the engine keeps reading the lease
// meanwhile. The host's drivers order the work on one state themselves, so a repeat waits for the call that it repeats.

const warnings = list(text).exactOptional();
const backupRoot = text.exactOptional();
const stateful = plan.refine(({ state }) => state !== null, 'the plan has no state');

const flag = z.literal(true).exactOptional();
const incumbent = object({ plan, release: digest }).exactOptional();
const change = {
  plan: stateful,
  release: digest,
  from: text,
  migrations: list(count),
  backupRoot,
  incumbent,
  newState: flag,
  isIncumbentBehind: flag,
};
const buildOnCopy = { plan, release: digest, from: text, migrations: list(count), rehearsal };
const version = { revision: text.exactOptional(), migratedBy: list(text).exactOptional(), afterFailure: flag };
const secrets = { generatedSecrets: byName(text).exactOptional() };
const grant = z.tuple([
  object({
    ...change,
    id: name,
    incarnation: incarnationSchema,
    epoch: count,
    overlap: flag,
    withoutBackup: flag,
    upgrades: list(text).exactOptional(),
    keepsSchema: z.boolean(),
    servedRelease: digest.exactOptional(),
    ...version,
    ...secrets,
  }),
]);
const programMs = z.number().exactOptional();
const undo = undoOutlookSchema.exactOptional();
const end = object({
  outcome: z.enum(['succeeded', 'failed', 'interrupted']),
  tookMs: z.number(),
  programMs,
  detail: text,
  warnings,
});

const ofState = (asked: Pick<StateChange, 'plan'>): CallSubject => ({
  target: asked.plan.target,
  state: asked.plan.state,
});
const ofChange = (asked: StateChange): CallSubject => ({
  ...ofState(asked),
  plan: asked.plan,
  launch: asked.plan.launch,
  backups: [asked.backupRoot],
});
const ofBothBuilds = (request: StateChange): CallSubject => ({
  ...ofChange(request),
  ...(request.incumbent && { incumbent: request.incumbent.plan }),
});

export const migration: CallRows<MigrationPort> = {
  rehearse: {
    args: z.tuple([object({ ...change, isSkippable: flag, upgradeDatabase: flag, ...inspectionAsked })]),
    answer: outcome(
      object({
        dropped: z.array(droppedData).readonly().exactOptional(),
        expectedGapMs: z.number(),
        changedNothing: flag,
        displaced: z.array(z.string()).readonly().exactOptional(),
        emptied: z.array(z.string()).readonly().exactOptional(),
        untriedContainers: z.array(z.string()).readonly().exactOptional(),
        unsavedProviders: z.array(z.string()).readonly().exactOptional(),
        advice: z.string().exactOptional(),
        hasNoData: flag,
        programMs,
        warnings,
        undo,
        noRoomForBackup: undoOutlookSchema.shape.obstacles.unwrap().element.exactOptional(),
        hardLinked: questions,
        unsaved: questions,
        unsavedServers: list(object({ container: text, because: text })).exactOptional(),
        database: databaseFindingsSchema.exactOptional(),
        ...inspectionAnswered,
      }),
    ),
    about: ofBothBuilds,
    long: 'shared',
  },
  inspect: {
    args: z.tuple([object({ ...buildOnCopy, orders: inspectionOrdersSchema })]),
    answer: outcome(inspectionSchema),
    about: ofChange,
    long: 'shared',
    optional: true,
  },
  replay: {
    args: z.tuple([object({ ...buildOnCopy, orders: replayOrdersSchema })]),
    answer: outcome(list(replayedPageSchema)),
    about: ofChange,
    long: 'shared',
    optional: true,
  },
  backUp: {
    args: grant,
    answer: outcome(object({ file: text, digest: text, bytes: count.exactOptional(), undo })),
    about: ofChange,
    long: 'own',
  },
  run: {
    args: grant,
    answer: outcome(end),
    about: (request) => (request.upgrades === undefined ? ofChange(request) : ofBothBuilds(request)),
    long: 'own',
  },
  revoke: { args: grant, answer: evidence(end), about: ofState },
  isUnchanged: { args: grant, answer: z.boolean(), about: ofState, long: 'own', optional: true },
  whyUnshared: {
    args: z.tuple([stateful]),
    answer: text.nullable(),
    about: (asked) => ({ ...ofState({ plan: asked }), launch: asked.launch }),
    long: 'shared',
    optional: true,
  },
  discardUndo: { args: grant, answer: done('discarded'), about: ofState, long: 'own', optional: true },
  moveIn: {
    args: z.tuple([
      object({ plan: stateful, release: digest, step: z.enum(['free-ports', 'copy', 'check', 'return']) }),
    ]),
    answer: outcome(object({ warnings: list(text), mayHaveServed: z.boolean().exactOptional() })),
    // The old project must come back even if the machine's owner has withdrawn a grant meanwhile.
    about: (asked) => ({
      ...ofState(asked),
      ...(asked.step === 'check' || asked.step === 'return'
        ? { onlyEnds: true }
        : { plan: asked.plan, launch: asked.plan.launch }),
    }),
    long: 'shared',
    optional: true,
  },
};

const restoring = {
  id: name,
  plan: stateful,
  file: text,
  restarts: z.boolean().exactOptional(),
  keepsDatabase: z.boolean().exactOptional(),
  fromService: name.exactOptional(),
  accept: list(text).exactOptional(),
};
const images = z.record(text, text).exactOptional();
const backup = { digest: text, stateSchema: text, epoch: count };

export const restore: CallRows<RestorePort> = {
  verify: {
    args: z.tuple([object(restoring)]),
    answer: outcome(
      object({ ...backup, ...version, takenAt: text, unverified: z.literal(true).exactOptional(), warnings, images }),
    ),
    about: (asked) => ({ ...ofState(asked), launch: asked.plan.launch, backups: [restoreSourceOf(asked.file).file] }),
    long: 'shared',
  },
  replace: {
    args: z.tuple([
      object({
        ...restoring,
        ...backup,
        over: claim.nullable(),
        actor: text,
        askedAtMs: z.number(),
        replaced: object({ ...version, ...secrets }).exactOptional(),
        servedRelease: digest.exactOptional(),
        backupRoot,
      }),
    ]),
    answer: outcome(object({ keptIn: list(text), warnings: list(text).exactOptional() })),
    about: (asked) => ({ ...ofState(asked), backups: [restoreSourceOf(asked.file).file, asked.backupRoot] }),
    long: 'shared',
  },
};

// The API shows a backup as its manifest together with the name and size of its file.
const manifest = shownBackup.omit({ file: true, bytes: true, offsite: true }).extend({
  schema: z.literal('idunn.backup-manifest/v1'),
  losses: list(object({ kind: text, text })).exactOptional(),
});
const backupFile = typed<LocatedBackups['backups'][number]>(object({ file: text, bytes: count, manifest }));
const location = { target: name, backupRoot };
// `target` and `takenAt` are checked strictly, because they become part of the backup's file name.
export const aboutBackup = shownBackup
  .pick({ fleet: true, kind: true, actor: true, reason: true, revision: true, migratedBy: true, afterFailure: true })
  .extend({ target: name, takenAt: z.iso.datetime(), ...secrets });
const taking = {
  id: name,
  state,
  launch,
  about: aboutBackup,
  isLive: z.boolean().exactOptional(),
  to: text.exactOptional(),
  isInParts: z.literal([true, 'if-linked']).exactOptional(),
  accept: list(text).exactOptional(),
  release: digest.exactOptional(),
  snapshotFrom: z.strictObject({ host: name, port: z.int().min(1).max(65_535) }).exactOptional(),
  snapshots: z.array(text).max(64).readonly().exactOptional(),
};
const ofFile = { args: z.tuple([name, text]), about: (target: string, file: string) => ({ target, backups: [file] }) };

type Streamed = 'read' | 'write' | 'upload';

export interface CarriedBackups extends Omit<HostBackups, Streamed> {
  /** Returns the id of an upload. */
  readonly upload?: (request: Parameters<NonNullable<HostBackups['upload']>>[0]) => Promise<string>;
  /** Returns the id of an upload. */
  readonly write?: (location: Parameters<HostBackups['list']>[0]) => Promise<string>;
  /** Returns the id of a stream. */
  readonly read?: (target: string, file: string) => Promise<string>;
}

export const backups: CallRows<CarriedBackups> = {
  take: {
    args: z.tuple([object({ ...location, ...taking })]),
    answer: outcome(backupFile),
    about: (asked) => ({
      target: asked.target,
      state: asked.state,
      backups: [asked.to ?? asked.backupRoot],
      ...(asked.snapshotFrom && { secrets: asked.launch.secrets }),
      // A project's backup includes files for running it without Idunn. Compose reads the project to make them, and may
      // use its secrets for that.
      ...(asked.state.project && { optionalSecrets: asked.launch.secrets }),
    }),
    long: 'own',
  },
  check: {
    args: z.tuple([name, object({ id: name, file: text, state })]),
    answer: outcome(backupFile),
    about: (target, asked) => ({ target, state: asked.state, backups: [asked.file] }),
    long: 'own',
  },
  tryOut: {
    args: z.tuple([object({ file: text, plan: stateful, release: digest.exactOptional() })]),
    answer: outcome(
      backupTrial
        .pick({ outcome: true, reason: true, takenAt: true, counts: true, notes: true })
        .extend({ revision: text.nullable(), isUnfit: flag }),
    ),
    about: (asked) => ({ ...ofState(asked), plan: asked.plan, launch: asked.plan.launch, backups: [asked.file] }),
    long: 'own',
    optional: true,
  },
  ...backupPaths,
  secretsIn: { ...ofFile, answer: outcome(object(secrets)), optional: true },
  list: {
    args: z.tuple([object(location)]),
    answer: outcome(
      object({ directory: text, backups: list(backupFile), unreadable: list(object({ file: text, because: text })) }),
    ),
    about: (asked) => ({ target: asked.target, backups: [asked.backupRoot] }),
  },
  read: { ...ofFile, answer: text, optional: true },
  write: {
    args: z.tuple([object({ ...location, isTemporary: z.literal(true).exactOptional() })]),
    answer: text,
    about: (request) => ({ target: request.target, backups: [request.backupRoot] }),
    optional: true,
  },
  upload: {
    args: z.tuple([
      object({ ...location, id: name, state, bytes: count, fleet: text, actor: text, nowMs: z.number() }),
    ]),
    answer: text,
    about: (request) => ({ target: request.target, state: request.state, backups: [request.backupRoot] }),
    optional: true,
  },
  remove: { ...ofFile, answer: nothing },
  discard: { args: z.tuple([name]), answer: nothing, about: () => ({}) },
};

/** The agent's end of the calls that stream. */
export const serveBackups = (port: HostBackups, streams: ServedStreams): Pick<CarriedBackups, Streamed> => ({
  upload: async (request) => serveUpload(streams, async (bytes, signal) => port.upload?.(request, bytes, signal)),
  write: async (place) => serveUpload(streams, async (bytes) => port.write?.(place, bytes)),
  read: async (target, file) => streams.opener()(fromReadable(Readable.from(port.read(target, file)))),
});

/** The daemon's side of the backup calls, which sends and receives backup files as streams. */
export const remoteBackups = (calls: CarriedBackups, streams: RemoteStreams): HostBackups => ({
  ...calls,
  // This is a getter because only the agent's greeting says whether the call exists, and that comes later and may
  // change.
  get tryOut() {
    return calls.tryOut;
  },
  get browse() {
    return calls.browse;
  },
  get copyPath() {
    return calls.copyPath;
  },
  get secretsIn() {
    return calls.secretsIn;
  },
  get write(): HostBackups['write'] {
    const open = calls.write;
    if (open === undefined) return undefined;
    return async (place, bytes) =>
      outcome(text).parse(await sendUpload(streams, { id: await open(place), target: place.target }, bytes));
  },
  get upload(): HostBackups['upload'] {
    const open = calls.upload;
    if (open === undefined) return undefined;
    return async (request, bytes, signal) => {
      const stream = { id: await open(request), target: request.target };
      return outcome(backupFile).parse(await sendUpload(streams, stream, bytes, signal));
    };
  },
  async *read(target, file) {
    if (calls.read === undefined) throw new Error('its agent is too old to send a backup');
    yield* streams.read(await calls.read(target, file));
  },
});
