// Takes the steps of one preview. The record is written before each effect, so a new daemon can take the next (I6).
import { type Outcome, ok, type Refusal } from '@idunn/kernel';
import { type PreviewStep, together } from './decide.ts';
import { NO_PROGRESS, type PreviewMember, type PreviewProgress, type PreviewRecord } from './record.ts';

export interface Effects {
  /**
   * Returns the recorded members, and chooses a free name, user, directory and port for each new one. Creates nothing.
   */
  members(record: PreviewRecord): Promise<Outcome<readonly PreviewMember[]>>;
  /** Gives a new preview its data. It runs no code of the branch. */
  fill(record: PreviewRecord): Promise<Outcome<PreviewProgress['data']>>;
  deploy(record: PreviewRecord, operationId: string): Promise<Outcome<PreviewProgress['migration']>>;
  /** Calls `begin` first, if there is a seed command. */
  seed(record: PreviewRecord, begin: () => Promise<unknown>): Promise<Outcome<unknown>>;
  /** Removes whatever exists of the members. Safe to repeat. */
  clear(record: PreviewRecord): Promise<Outcome<unknown>>;
  newOperationId(): string;
}

export interface PreviewJournal {
  /** Writes these fields durably, and returns the record with the wish that the step began with. */
  write(change: Partial<PreviewProgress>): Promise<PreviewRecord>;
  /** Deletes the record, unless somebody wants the preview again. */
  forget(): Promise<void>;
}

/**
 * Takes one step, and records a refusal as its failure. A failed `create` or `deploy` ends that revision of the wish. A
 * failed `clear` also returns its refusal, and is retried later.
 */
export async function takeStep(
  step: PreviewStep,
  record: PreviewRecord,
  effects: Effects,
  journal: PreviewJournal,
): Promise<Outcome<unknown>> {
  const outcome = await { clear, create, deploy }[step](record, effects, journal);
  if (outcome.ok) return outcome;
  const failure = outcome.refusal as Refusal & PreviewProgress['failure'];
  await journal.write(step === 'clear' ? { failure } : { failure, revision: record.wish.revision, intent: null });
  return step === 'clear' ? outcome : ok('failed');
}

async function clear(record: PreviewRecord, effects: Effects, journal: PreviewJournal): Promise<Outcome<unknown>> {
  const cleared = await effects.clear(await journal.write({ stage: 'partial' }));
  if (!cleared.ok) return cleared;
  const { revision, failure, deployment } = record.progress;
  await journal.write({ ...NO_PROGRESS, revision, failure, deployment });
  if (record.wish.isRemoved) await journal.forget();
  return cleared;
}

async function create(record: PreviewRecord, effects: Effects, journal: PreviewJournal): Promise<Outcome<unknown>> {
  const members = await effects.members(await journal.write({ failure: null, deployment: null }));
  if (!members.ok) return members;
  const { resets } = record.wish;
  const data = await effects.fill(await journal.write({ stage: 'partial', members: members.value, resets }));
  return data.ok ? ok(await journal.write({ stage: 'filled', data: data.value })) : data;
}

async function deploy(record: PreviewRecord, effects: Effects, journal: PreviewJournal): Promise<Outcome<unknown>> {
  const [{ revision }, { intent: earlierIntent, stage, migration: earlierMigration, data }] = [
    record.wish,
    record.progress,
  ];
  // The service may have got another part since the last push.
  const members = await effects.members(record);
  if (!members.ok) return members;
  const intent =
    earlierIntent?.revision === revision ? earlierIntent : { revision, operationId: effects.newOperationId() };
  const begun = await journal.write({ members: members.value, intent, failure: null });
  const deployed = await effects.deploy(begun, intent.operationId);
  if (!deployed.ok) return deployed;
  if (stage === 'filled') {
    // A seed cannot run again on half-written rows. With the stage `partial`, a crash recreates the preview instead.
    const seeded = await effects.seed(begun, () => journal.write({ stage: 'partial' }));
    if (!seeded.ok) return seeded;
  }
  // Report a migration only for copied data. One on an empty database says nothing about production's.
  const migration = data === null ? null : together(earlierMigration, deployed.value);
  return ok(await journal.write({ stage: 'ready', revision, intent: null, migration }));
}
