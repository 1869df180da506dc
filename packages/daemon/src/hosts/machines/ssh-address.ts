// Where an operator's ssh reaches a machine. The daemon only remembers that, and has no key to log in with.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Outcome, ok, parseJsonOrNull, refusal, refused, replaceFile } from '@idunn/kernel';
import { z } from 'zod';
import type { DaemonContext } from '../../core/context.ts';

/** The address is stored in a separate file, because released versions refuse a new field in the machine's record. */
const stored = z.object({ ssh: z.string(), publicKey: z.string() });

type Deps = Pick<DaemonContext, 'directories' | 'machines'>;

const fileOf = ({ directories }: Deps, name: string): string => join(directories.state, `machine-${name}.json`);

export async function storeSshAddress(deps: Deps, name: string, value: z.infer<typeof stored>): Promise<Outcome<null>> {
  const kept = await replaceFile(fileOf(deps, name), JSON.stringify(value));
  return kept.kind === 'failed' ? refused(refusal('files-unusable', kept.because)) : ok(null);
}

/** Reads a machine's ssh address. Returns `null` if the agent that now has this name was installed by hand. */
export async function sshAddressOf(deps: Deps, name: string): Promise<string | null> {
  const key = deps.machines.entry(name)?.publicKey ?? null;
  if (key === null) return null;
  const { data } = stored.safeParse(parseJsonOrNull(await readFile(fileOf(deps, name), 'utf8').catch(() => '')));
  return data?.publicKey === key ? data.ssh : null;
}
