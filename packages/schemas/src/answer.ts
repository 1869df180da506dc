import type { Json } from '@idunn/kernel';
import type { JSONType } from 'zod';
import type { RefusalAnswer } from './common.ts';

/** A daemon's reply: a value, or a refusal with reason and remedy. An unreachable daemon is also a refusal. */
export type Answer<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly refusal: RefusalAnswer };

export const answered = <T>(value: T): Answer<T> => ({ ok: true, value });

export const declined = (code: string, reason: string, remedy: string, detail?: JSONType): Answer<never> => ({
  ok: false,
  refusal: { code, reason, remedy, ...(detail !== undefined && { detail }) },
});

/** Makes a document's type read-only at every depth. */
export type DeepReadonly<T> = {
  readonly [K in keyof T]: JSONType extends T[K] ? Json | Extract<T[K], undefined> : DeepReadonly<T[K]>;
};

/** The fields of a target's status that the daemon adds to the engine’s view. */
export type AddedByDaemon =
  | 'health'
  | 'commitSubject'
  | 'partOf'
  | 'isShared'
  | 'server'
  | 'parts'
  | 'previewOf'
  | 'stagingOf'
  | 'promotesTo'
  | 'guardsProduction'
  | 'allowsPreviews'
  | 'hasNoRepository'
  | 'machine'
  | 'move'
  | 'adoption'
  | 'maintenance'
  | 'poll'
  | 'followedTags'
  | 'symptom'
  | 'lastHour'
  | 'writes'
  | 'project'
  | 'watch'
  | 'attended'
  | 'dependencies'
  | 'runsAs';

/**
 * In a response, the fleet's `progress`: `stages` or `phases`. It is a header because a laptop, a tenant and a
 * deploy-only key cannot read `fleet.toml`.
 */
export const PROGRESS_HEADER = 'idunn-progress';
