import type { Evidence } from '@idunn/kernel';
import type { OwnEntry, RestrictionState } from '@idunn/region';
import { rewriteFile } from '../rewrite-file.ts';

const textOf = (found: Evidence<RestrictionState>): string => (found.kind === 'seen' ? found.value.text : found.kind);

/** A restriction in a file, which an operator may change at any time. */
export async function fileEntry(
  name: string,
  file: string,
  read: () => Promise<Evidence<RestrictionState>>,
): Promise<OwnEntry> {
  const found = await read();
  const replace = async (text: string): Promise<boolean> =>
    textOf(await read()) === textOf(found) && rewriteFile(file, text).then(() => true);
  return { name, label: file, found, replace };
}
