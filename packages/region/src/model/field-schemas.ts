import { type Digest, isDigest } from '@idunn/kernel';
import { z } from 'zod';

/** Schemas that the bucket's records share. */
export const nameSchema = z.string().min(1).max(512);
export const stampSchema = z.int().min(1);
export const digestSchema = z.custom<Digest>((value) => typeof value === 'string' && isDigest(value), 'not a digest');

/** Wall-clock milliseconds. They are for display and decide nothing (R9). */
export const wallSchema = z.number();

/** One boot of a member. `run` is the kernel's boot id. */
export const runSchema = z.strictObject({ member: nameSchema, run: nameSchema });
export type Run = z.infer<typeof runSchema>;

export const isSameRun = (a: Run | null, b: Run | null): boolean =>
  a !== null && b !== null && a.member === b.member && a.run === b.run;

/** How far each store of a service is copied, by store id. A position rises within one stamp. */
export const positionsSchema = z.record(nameSchema, z.int().nonnegative());
export type Positions = z.infer<typeof positionsSchema>;

/** One restorable state of a service's data in the bucket. It holds everything that was committed before `untilMs`. */
export const copySchema = z.strictObject({ stamp: stampSchema, positions: positionsSchema, untilMs: wallSchema });
export type Copy = z.infer<typeof copySchema>;

/** What a service asks of a machine, and of the region. */
export const needsSchema = z.strictObject({
  memoryBytes: z.int().nonnegative(),
  /** Programs and accounts that the binding names. */
  interpreters: z.array(nameSchema).max(64).readonly(),
  users: z.array(nameSchema).max(64).readonly(),
  warmCopies: z.int().nonnegative(),
  group: nameSchema.nullable(),
  /** Format 3. A store is in a database server, so no copy has it. */
  hasServer: z.literal(true).exactOptional(),
  /**
   * Format 3. The database server has the only store, and the operator lets its fence replace the end proof (R2).
   * Format 4: without `hasServer`, there is no store, and nothing replaces it.
   */
  failsOverOnSilence: z.literal(true).exactOptional(),
  /**
   * Format 4. What the service uses on its own machine: other services, or something that several share, such as
   * `network:NAME`. All that these names connect is one set, which moves as one.
   */
  beside: z.array(nameSchema).max(64).readonly().exactOptional(),
  /** Format 4. The one of those services that is the database server of `hasServer`. Its copy has that store. */
  storeIn: nameSchema.exactOptional(),
  /** Format 4. It is a static site. Every member serves it, and may take it from a silent home (R2). */
  isSite: z.literal(true).exactOptional(),
});
export type Needs = z.infer<typeof needsSchema>;

/** Every record carries a fresh random id, so that its writer can recognize it after a lost reply. */
export const writeShape = { write: nameSchema };
