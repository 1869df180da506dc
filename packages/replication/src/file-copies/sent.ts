import { join } from 'node:path';
import { decodeJson, readPlainFile, replaceFile } from '@idunn/kernel';
import { z } from 'zod';
import type { StorePlace, StorePosition } from '../copies/store-copier.ts';

const sentSchema = z.object({ stamp: z.int(), position: z.int() });
const fileOf = ({ work }: StorePlace): string => join(work, 'sent.json');

/** The position of the last list that this machine began to write. The local disk has all of that list's data. */
export async function readSent(store: StorePlace): Promise<StorePosition | null> {
  const decoded = decodeJson((await readPlainFile(fileOf(store), { limitBytes: 1_024 })) ?? 'null');
  return sentSchema.safeParse('value' in decoded ? decoded.value : null).data ?? null;
}

export async function writeSent(store: StorePlace, sent: StorePosition): Promise<void> {
  const written = await replaceFile(fileOf(store), JSON.stringify(sent));
  if (written.kind !== 'durable') throw new Error(written.because);
}
