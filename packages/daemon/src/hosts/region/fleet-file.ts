import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type FleetDocument, parseFleet } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { rewriteFile } from './rewrite-file.ts';

export interface FleetFileChange {
  readonly file: string;
  readonly fleet: FleetDocument['fleet'];
  write(): Promise<Outcome<'written'>>;
}

/** Applies `change` to the text of fleet.toml and validates the result, without writing it yet. */
export async function changeFleetFile(
  directory: string,
  change: (text: string) => string,
): Promise<Outcome<FleetFileChange>> {
  const file = join(directory, 'fleet.toml');
  const before = await readFile(file, 'utf8');
  const after = change(before);
  const parsed = parseFleet(after, file);
  if (!parsed.ok) return parsed;
  return ok({
    file,
    fleet: parsed.value.fleet,
    write: async () => (after === before ? ok('written') : put(file, after)),
  });
}

async function put(file: string, text: string): Promise<Outcome<'written'>> {
  try {
    await rewriteFile(file, text);
    return ok('written');
  } catch (error) {
    const remedy = 'Give it the text above yourself, and run the command again.';
    return refused(
      refusal('files-unusable', `${file} cannot be replaced: ${String(error)}`, { remedy, detail: { text } }),
    );
  }
}
