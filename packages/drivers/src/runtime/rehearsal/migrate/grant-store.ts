import { closeSync, fsyncSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type MigrationBackup, type MigrationEnd, type MigrationGrant, undoOutlookSchema } from '@idunn/authority';
import { readPlainFileSync } from '@idunn/kernel';
import { databaseFingerprintSchema, syncDirectory } from '@idunn/stores';
import { makeDirectory } from '@idunn/system/files';
import { z } from 'zod';

const fingerprintSchema = z.object({
  files: z.string().nullable().exactOptional(),
  database: databaseFingerprintSchema.exactOptional(),
});
export type StateFingerprint = z.infer<typeof fingerprintSchema>;

const useSchema = z.object({
  schema: z.literal('idunn.migration-use/v1'),
  grant: z.string(),
  backup: z.object({ file: z.string(), digest: z.string(), undo: undoOutlookSchema.exactOptional() }).nullable(),
  status: z.enum(['open', 'spent', 'void']),
  end: z
    .object({
      outcome: z.enum(['succeeded', 'failed', 'interrupted']),
      tookMs: z.number(),
      programMs: z.number().exactOptional(),
      detail: z.string(),
      warnings: z.exactOptional(z.array(z.string())),
    })
    .nullable(),
  before: fingerprintSchema.exactOptional(),
});

/** How far a grant has been used. */
export interface GrantUse {
  readonly backup: MigrationBackup | null;
  readonly status: 'open' | 'spent' | 'void';
  readonly end: MigrationEnd | null;
  /** The state as its backup has it. */
  readonly before?: StateFingerprint;
}

const FILE_LIMIT_BYTES = 1_048_576;

/**
 * One file per target, for its newest grant; older grants are void by their epoch. Only the daemon that holds the
 * fleet's lock writes here, and it serializes the calls for a target.
 */
export class GrantStore {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /**
   * Reads how far a grant has been used. Throws if the file is unreadable, because the grant may have been used (I10).
   */
  read({ id, plan }: MigrationGrant): GrantUse {
    const text = readPlainFileSync(grantFile(this.#directory, plan.target), { limitBytes: FILE_LIMIT_BYTES });
    const use = text === null ? null : useSchema.parse(JSON.parse(text.toString('utf8')));
    return use?.grant === id ? use : { backup: null, status: 'open', end: null };
  }

  /** Records a change of a grant's use. The record is durable when this returns (I6). */
  async write(grant: MigrationGrant, change: Partial<GrantUse>): Promise<void> {
    const use = { schema: 'idunn.migration-use/v1', grant: grant.id, ...this.read(grant), ...change };
    const file = grantFile(this.#directory, grant.plan.target);
    await makeDirectory(this.#directory);
    const draft = openSync(`${file}.draft`, 'w', 0o600);
    try {
      writeFileSync(draft, `${JSON.stringify(use)}\n`);
      fsyncSync(draft);
    } finally {
      closeSync(draft);
    }
    renameSync(`${file}.draft`, file);
    for (const directory of [this.#directory, join(this.#directory, '..')]) syncDirectory(directory);
  }
}

export const grantFile = (directory: string, target: string): string => join(directory, `${target}.json`);
