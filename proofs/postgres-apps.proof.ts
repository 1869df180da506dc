import { noPostgres } from '@idunn/stores/testing';
import { type Deployment, deployments } from './lib/postgres-apps/deploy.ts';
import { django } from './lib/postgres-apps/django.ts';
import { drizzle } from './lib/postgres-apps/drizzle.ts';
import { go } from './lib/postgres-apps/go.ts';
import { VERSIONS } from './lib/postgres-apps/versions.ts';
import { type Claim, claim, type Proof } from './lib/proof.ts';
import { isOnPath } from './lib/real-apps/workspace.ts';
import { withScope } from './lib/stage.ts';

const APPS = { django, drizzle, go };
const LEAST_WRITES = 10;

export const proof: Proof = {
  name: 'postgres-apps',
  promise: 'Apps on PostgreSQL go through compatible and breaking migrations without a failed request or a lost write.',
  skip: noPostgres(),
  async run({ quick, note }) {
    const names = process.env['IDUNN_POSTGRES_APPS']?.split(',') ?? (quick ? ['drizzle'] : Object.keys(APPS));
    const versions = VERSIONS.filter(({ rollsBack }) => !quick || rollsBack);
    const done: (Deployment & { readonly app: string })[] = [];
    const claims: Claim[] = [];
    for (const [name, app] of Object.entries(APPS).filter(([one]) => names.includes(one))) {
      const failure = await withScope(async (scope) => {
        if (!isOnPath(app.needs)) throw new Error(`${app.needs} is not on PATH`);
        for await (const one of deployments(scope, app, versions)) {
          done.push({ ...one, app: name });
          note(`${name}, ${lineOf(one)}`);
        }
      }).then(() => null, String);
      if (failure !== null) note(`${name}: ${failure}`);
      claims.push(claim(`${name} goes live with no line written by hand, and through every version`, failure === null));
    }
    const sum = (count: (one: Deployment) => number): number => done.reduce((all, one) => all + count(one), 0);
    const all = (holds: (one: Deployment) => boolean): boolean => done.length > 0 && done.every(holds);
    const [failed, lost] = [sum(({ failures }) => failures.length), sum((one) => one.lost)];
    const pauseMs = Object.fromEntries(done.map((one) => [`${one.app}, ${one.change}`, Math.round(one.pauseMs)]));
    return {
      figures: { deployments: done.length, requests: sum(({ requests }) => requests), failed, lost, pauseMs },
      claims: [
        ...claims,
        claim(
          `clients write at least ${LEAST_WRITES} times in each`,
          all((one) => one.acknowledged.length >= LEAST_WRITES),
        ),
        claim('no request fails, and no acknowledged write is lost', failed + lost === 0),
        claim(
          'Idunn overlaps, pauses, backs up or refuses as each change needs',
          all((one) => one.found === one.expected),
        ),
        claim(
          'an overlap holds no request',
          all((one) => !one.found.startsWith('overlap') || one.pauseMs === 0),
        ),
      ],
    };
  },
};

function lineOf({ change, found, expected, failures, requests, pauseMs, longestMs }: Deployment): string {
  const how = failures.length === 0 ? '' : ` (${failures[0]})`;
  return (
    `${change}: ${found}${found === expected ? '' : ` (expected ${expected})`}; ${failures.length} of ${requests} ` +
    `failed${how}; pause ${Math.round(pauseMs)} ms, longest request ${Math.round(longestMs)} ms`
  );
}
