import { isDeepStrictEqual } from 'node:util';
import type { Command } from '@idunn/authority';
import { type Clock, type Digest, type Ids, type Outcome, ok, risingId } from '@idunn/kernel';
import { TAGS_ACTOR, type TagsRecord } from './record.ts';

/** These failures say nothing about the images, so the next check tries them again. */
const WORTH_RETRYING: ReadonlySet<string> = new Set(['image-unavailable', 'update-not-tried', 'phase-deadline']);
const REASON_LIMIT = 500;

type Update = TagsRecord['update'];

/** A project that serves, and on which no command is running. */
export interface IdleProject {
  readonly generation: number;
  readonly incarnation: string;
  readonly release: Digest;
  readonly revision: string;
}

export interface TagCheckDeps {
  readonly clock: Clock;
  readonly ids: Ids;
  /** `null` if the project is down or busy. */
  idle(target: string): Promise<IdleProject | null>;
  newerImages(target: string, release: Digest): Promise<Outcome<Readonly<Record<string, string>>>>;
  /** The code with which a transaction was refused. */
  refusalOf(transaction: string): Promise<string | undefined>;
  submit(command: Command): Promise<Outcome<{ readonly transaction: string }>>;
  save(record: TagsRecord): Promise<void>;
}

/** Asks the registries once, and submits an update if they have images that were never tried. */
export async function checkTags(deps: TagCheckDeps, record: TagsRecord): Promise<Outcome<Update | 'later'>> {
  const { target, update: last } = record;
  const before = await deps.idle(target);
  if (before === null) return ok('later');
  const newer = await deps.newerImages(target, before.release);
  if (!newer.ok) return newer;
  // During the pulls, an operator may have deployed, rolled back or taken the project down.
  const live = await deps.idle(target);
  if (live?.incarnation !== before.incarnation) return ok('later');
  const images = newer.value;
  // The last update stays on record, because somebody may still roll it back.
  if (Object.keys(images).length === 0) return ok(last?.incarnation === live.incarnation ? null : last);

  const same =
    last?.incarnation === live.incarnation && isDeepStrictEqual({ ...last.images }, { ...images }) ? last : null;
  if (same?.transaction && !WORTH_RETRYING.has((await deps.refusalOf(same.transaction)) ?? '')) return ok(same);
  const operationId = same?.transaction === null ? same.operationId : risingId(deps.ids, deps.clock, 'op');
  const update = { incarnation: live.incarnation, images, operationId, transaction: null };
  await deps.save({ ...record, update });
  const reason = `a new image for ${Object.keys(images).join(', ')}`.slice(0, REASON_LIMIT);
  const asked = { kind: 'up', target, ref: live.revision, images, operationId, ifGeneration: live.generation } as const;
  const taken = await deps.submit({ ...asked, actor: TAGS_ACTOR, tenant: 'local', reason });
  if (taken.ok) return ok({ ...update, transaction: taken.value.transaction });
  return taken.refusal.code === 'intake-uncertain' ? ok('later') : taken;
}
