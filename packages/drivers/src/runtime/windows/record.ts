import { join } from 'node:path';
import type { WindowsHandle } from '@idunn/authority';
import { DIGEST_PATTERN, type Digest } from '@idunn/kernel';
import { windowsIdentitySchema } from '@idunn/readiness';
import { readOwnIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { directoryName, filesNamed } from '../activations/activation-directory.ts';

const digest = z.custom<Digest>((value) => typeof value === 'string' && DIGEST_PATTERN.test(value));

/** Created exclusively while the process is suspended. Only its creator may resume the process (I1). */
export const startRecordSchema = z.strictObject({
  schema: z.literal('idunn.windows-start/v1'),
  target: z.string(),
  activation: z.string(),
  release: digest,
  identity: windowsIdentitySchema,
  executable: digest,
  argv: digest,
  entry: z.string().nullable(),
  log: z.strictObject({ bytes: z.int(), files: z.int() }),
});
export type StartRecord = Readonly<z.infer<typeof startRecordSchema>>;

export const recordFileNamed = (runtime: string, name: string): string =>
  join(filesNamed(runtime, name).own, 'start.json');

export const recordFile = (runtime: string, activation: string): string =>
  recordFileNamed(runtime, directoryName(activation));

export function readRecord(file: string): StartRecord | null | 'damaged' {
  const text = readOwnIfThere(file);
  try {
    return text === null ? null : startRecordSchema.parse(JSON.parse(text));
  } catch {
    return 'damaged';
  }
}

export const handleOf = ({ target, activation, identity, argv }: StartRecord): WindowsHandle => ({
  version: 1,
  driver: 'windows',
  target,
  activation,
  identity,
  argv,
});
