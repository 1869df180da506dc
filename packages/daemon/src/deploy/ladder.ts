import { join } from 'node:path';
import type { LadderAnswer } from '@idunn/client';
import type { DirectoryOwner, Fleet } from '@idunn/config';
import { type Clock, isCode, type Outcome, ok, parseJsonOrNull, refusal, refused } from '@idunn/kernel';
import { ownInstallation } from '@idunn/kernel/helper';
import { runToEnd } from '@idunn/kernel/programs';
import { ladderAnswer, problem } from '@idunn/schemas';

/** Timeout for the command that observes the environments. */
const LOOK_LIMIT_MS = 20_000;
const OUTPUT_LIMIT_BYTES = 4 * 2 ** 20;
const ENTRIES = { clone: 'packages/cli/bin/idunn.mjs', bundle: 'idunn.js', package: 'dist/idunn.js' } as const;

export type Printed = { readonly out: string; readonly err: string } | 'late';

/**
 * Reads the ladder by running `idunn ladder graph`. So floors and observations match the command's, and the daemon
 * loads no cluster client.
 */
export async function readLadder(
  settings: Fleet['ladder'],
  clock: Pick<Clock, 'wallMs'>,
  run: (words: readonly string[]) => Promise<Printed>,
): Promise<Outcome<LadderAnswer>> {
  if (settings === undefined) return refused(refusal('ladder-not-named', 'fleet.toml names no ladder.'));
  const { file, places } = settings;
  const words = ['ladder', 'graph', '--json', '--trusted-only', '--ladder', file];
  if (places !== null) words.push('--places', places);
  const observed = await run([...words, '--observe']);
  // One hung environment must not hide the whole ladder. On timeout, rerun without `--observe`, which shows each one as
  // unknown.
  const printed = observed === 'late' ? await run(words) : observed;
  const late = `idunn ladder graph --observe did not end within ${LOOK_LIMIT_MS / 1_000} s.`;
  if (printed === 'late') return refused(refusal('ladder-not-read', late));
  const topology = parseJsonOrNull(printed.out);
  const readAt = new Date(clock.wallMs()).toISOString();
  const answer = ladderAnswer.safeParse({ schema: 'idunn.ladder-view/v1', file, places, topology, readAt });
  if (answer.success) {
    if (observed === 'late') answer.data.topology.notes.push(`No rung was observed: ${late}`);
    return ok(answer.data);
  }
  const why = problem.safeParse(topology).data?.refusal;
  if (why === undefined || !isCode(why.code)) {
    return refused(refusal('ladder-not-read', `idunn ladder graph printed no ladder. ${printed.err.slice(0, 500)}`));
  }
  const remedy =
    why.code === 'ladder-file-unreadable' ? 'Make the file, or correct [ladder] in fleet.toml.' : why.remedy;
  return refused(refusal(why.code, why.reason, { remedy, ...(why.detail ? { detail: why.detail } : {}) }));
}

/**
 * Runs this installation's `idunn` command. Passes the daemon's environment, which locates its user's floors and
 * fleets.
 */
export async function runCommand(words: readonly string[], variables: DirectoryOwner['environment']): Promise<Printed> {
  const { kind, root } = ownInstallation();
  const env = Object.fromEntries(Object.entries(variables).filter(([name]) => !name.startsWith('IDUNN_')));
  const limits = { limitMs: LOOK_LIMIT_MS, kill: 'SIGKILL', limitBytes: OUTPUT_LIMIT_BYTES } as const;
  const argv = [...process.execArgv, join(root, ENTRIES[kind]), ...words];
  const { error, exceeded, stdout, stderr } = await runToEnd(process.execPath, argv, { cwd: '/', env, ...limits });
  return exceeded === 'time' ? 'late' : { out: stdout, err: stderr || (error?.message ?? '') };
}
