import { NO_DOCKER } from '../tests/e2e/lib/docker.ts';
import { NO_MINIO } from '../tests/e2e/lib/minio.ts';
import { NO_PODMAN } from '../tests/e2e/lib/podman.ts';
import { type Claim, claim, type Proof } from './lib/proof.ts';
import { type Lived, live } from './lib/stacks/live.ts';
import { brokenTag, migratingTag } from './lib/stacks/notes.ts';
import { queue } from './lib/stacks/queue.ts';
import type { Stack } from './lib/stacks/stack.ts';
import { wordpress } from './lib/stacks/wordpress.ts';
import { withScope } from './lib/stage.ts';

const STACKS: Readonly<Record<string, Stack>> = { queue, wordpress, migrating: migratingTag, broken: brokenTag };
const ENGINES = { podman: NO_PODMAN, docker: NO_DOCKER } as const;
const QUICK = { stacks: ['migrating'], engines: ['podman'] };
const LEAST_WRITES = 40;

export const proof: Proof = {
  name: 'stacks',
  promise: 'Compose files and ready-made images go live, upgrade, and come back on a bare machine, losing nothing.',
  skip: NO_MINIO || NO_PODMAN,
  async run({ quick, note }) {
    const names = process.env['IDUNN_STACKS']?.split(',') ?? (quick ? QUICK.stacks : Object.keys(STACKS));
    const engines = process.env['IDUNN_ENGINES']?.split(',') ?? (quick ? QUICK.engines : Object.keys(ENGINES));
    const results = new Map<string, Lived>();
    const claims: Claim[] = [];
    for (const [name, engine] of names.flatMap((one) => engines.map((each) => [one, each] as const))) {
      const title = `${name} with ${engine}`;
      try {
        const stack = STACKS[name];
        if (stack === undefined || (engine !== 'podman' && engine !== 'docker'))
          throw new Error(`no such run: ${title}`);
        const why = ENGINES[engine] || stack.skip;
        if (why) throw new Error(`${title} cannot run: ${why}`);
        const result = await withScope((scope) => live(scope, stack, engine, note));
        results.set(title, result);
        claims.push(...claimsOf(title, result));
      } catch (error) {
        note(String(error));
        claims.push(claim(`${title} goes live, upgrades, rolls back and is restored`, false));
      }
    }
    const sum = (count: (one: Lived) => number): number => [...results.values()].reduce((n, one) => n + count(one), 0);
    return {
      figures: {
        stacks: results.size,
        handLines: sum(({ handLines }) => handLines),
        requests: sum(({ requests }) => requests),
        failed: sum(({ failures }) => failures.length),
        lost: sum(({ lost }) => lost),
        each: [...results].map(([title, result]) => `${title}: ${summaryOf(result)}`),
      },
      claims,
    };
  },
};

const claimsOf = (title: string, { handLines, writes, failures, lost, versions, queued }: Lived): Claim[] => [
  claim(`${title} needs no line written by hand`, handLines === 0),
  claim(`${title} serves the first version, the new one, the first, and that again`, versions.join() === '1,2,1,1'),
  claim(`${title} fails no request and loses no write`, writes >= LEAST_WRITES && failures.length + lost === 0),
  ...(queued === null ? [] : [claim(`${title} had jobs in its queue at the backup`, queued > 0)]),
];

function summaryOf({ requests, failures, lost, writes, queued, versions }: Lived): string {
  const how = failures.length === 0 ? '' : ` (${[...new Set(failures)].slice(0, 3).join('; ')})`;
  const jobs = queued === null ? '' : `, ${queued} of them queued`;
  return `${failures.length} of ${requests} failed${how}; ${lost} of ${writes} lost${jobs}; served ${versions.join()}`;
}
