import { readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { digestBytes } from '@idunn/kernel';
import type { Fleet, Outcome } from '../tests/e2e/lib/fleet.ts';
import { journal, json, type VersionAnswer } from '../tests/e2e/lib/world.ts';
import { type JournalEvent, judge } from './lib/judge.ts';
import { Load } from './lib/load.ts';
import { claim, type Proof, spread } from './lib/proof.ts';
import { portOf, withFleet } from './lib/stage.ts';

const ENTRY = 'src/main.js';

/** Asks the route who serves, and the kernel which file that process runs. Idunn's records have no part in it (F19). */
async function digestThatRuns(fleet: Fleet): Promise<string> {
  const { pid } = await json<VersionAnswer>(fleet.url, '/version');
  const entry = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0').find((word) => word.endsWith(ENTRY));
  return entry === undefined ? 'none' : digestBytes(await readFile(entry));
}

export const proof: Proof = {
  name: 'rollback',
  promise: 'Going back and forward under writes fails no request, loses no write, and runs the release that was named.',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const rounds = quick ? 3 : 20;
      await fleet.daemon();
      const builds: { readonly commit: string; readonly digest: string }[] = [];
      for (const name of ['older', 'newer']) {
        const commit = await fleet.edit(ENTRY, (text) => `${text}// ${name}\n`);
        builds.push({ commit, digest: digestBytes(await readFile(join(fleet.repository, ENTRY))) });
        await fleet.up('ghostlight');
      }
      await rename(fleet.repository, `${fleet.repository}.away`);
      const load = new Load({ port: portOf(fleet), clients: 50, restMs: 50, name: 'back' });
      const outcomes: Outcome[] = [];
      const digests: string[] = [];
      let asNamed = 0;
      for (let round = 1; round <= rounds; round++) {
        for (const [index, { commit, digest }] of builds.entries()) {
          const { out } = await fleet.idunn(
            'rollback',
            'ghostlight',
            '--json',
            ...(index === 0 ? [] : ['--to', commit]),
          );
          const outcome = JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as Outcome;
          const runs = await digestThatRuns(fleet);
          outcomes.push(outcome);
          digests.push(runs.slice(7, 19));
          if (runs === digest) asNamed += 1;
          note(
            `${round} ${index === 0 ? 'back' : 'forward'}: ${outcome.refusal?.reason ?? outcome.outcome}, ${runs} runs`,
          );
        }
      }
      const report = await load.stop();
      const verdict = judge((await journal(fleet.url)) as JournalEvent[], report.acked);
      for (const failure of report.failures.slice(0, 5)) note(`failed: ${failure}`);
      const rollbacks = rounds * 2;
      const admitted = outcomes.filter(({ outcome }) => outcome === 'admitted').length;
      return {
        figures: {
          rollbacks,
          admitted,
          acked: report.acked.length,
          failed: report.failures.length,
          lost: verdict.lost,
          doubled: verdict.doubled,
          digests,
          writeGapMs: spread(outcomes.flatMap(({ writeGapMs }) => writeGapMs ?? [])),
          durationMs: spread(outcomes.map(({ durationMs }) => durationMs)),
        },
        claims: [
          claim(`all ${rollbacks} rollbacks were admitted, without the repository`, admitted === rollbacks),
          claim('after each, the file that runs has the digest of the commit that was meant', asNamed === rollbacks),
          claim('each release wrote under an epoch of its own', verdict.epochs >= rollbacks),
          claim('no request failed on its first try', report.failures.length === 0),
          claim('no acknowledged write was lost or doubled', verdict.lost === 0 && verdict.doubled === 0),
          claim('the hash chain is intact, and epochs only rise', verdict.chainIntact && verdict.epochsRise),
        ],
      };
    }),
};
