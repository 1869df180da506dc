// Runs the quickstart, and deploys a first service of one's own with the installed command, in every place, as every
// user, with and without bubblewrap. As root: node --conditions=source tests/package/everywhere.ts [WORD…]
// With words, only the rows that have all of them.
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { type Job, tryJob } from './lib/machine.ts';
import { CASES, type Case, nameOf } from './lib/places.ts';
import { User } from './lib/user.ts';

const words = process.argv.slice(2);
const chosen = CASES.filter((one) => words.every((word) => nameOf(one).split(/\s+/).includes(word)));
if (process.getuid?.() !== 0) throw new Error('Only root can make other machines of this one; run it with sudo.');
if (chosen.length === 0) throw new Error(`No row has the words ${words.join(' ')}.`);

/** Git never runs as root, and nobody else can enter: it is refused with what opens the way. */
const refusalOf = (job: Job, { place, user: who, bubblewrap }: Case): string | null =>
  job.name === 'own-service' && place === 'closed' && who === 'root' && !bubblewrap ? 'reader-unusable' : null;

const user = new User();
try {
  chmodSync(user.work, 0o755);
  const prefix = await user.install(await user.pack());
  chmodSync(prefix, 0o755);
  const jobs: readonly Job[] = [{ name: 'quickstart' }, { name: 'own-service', idunn: join(prefix, 'bin/idunn') }];
  console.log('place        user bubblewrap  quickstart   own service');
  for (const one of chosen) {
    const outcomes = [];
    for (const job of jobs) {
      const begun = performance.now();
      const { works, said } = await tryJob(job, one);
      const took = `${((performance.now() - begun) / 1000).toFixed(0)} s`;
      const code = /^([a-z]+(?:-[a-z]+)+): /m.exec(said)?.[1] ?? 'fails';
      outcomes.push((works ? `works, ${took}` : code).padEnd(12));
      if (works || code === refusalOf(job, one)) continue;
      process.exitCode = 1;
      console.error(said.trimEnd().split('\n').slice(-30).join('\n'));
    }
    console.log(`${nameOf(one)}     ${outcomes.join(' ')}`);
  }
} finally {
  user.leave();
}
