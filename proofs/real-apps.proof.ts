import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { type Claim, claim, type Proof } from './lib/proof.ts';
import type { RealApp } from './lib/real-apps/app.ts';
import { type Deployed, deploy } from './lib/real-apps/deploy.ts';
import { isOnPath } from './lib/real-apps/workspace.ts';
import { withScope } from './lib/stage.ts';

const APPS = new URL('lib/real-apps/apps/', import.meta.url);
const LEAST_APPS = 10;
const LEAST_REQUESTS = 20;

export const proof: Proof = {
  name: 'real-apps',
  promise: 'Apps as their generators make them go live by init and up, and upgrade without a failed request.',
  async run({ quick, note }) {
    const only = process.env['IDUNN_REAL_APPS']?.split(',');
    const results = new Map<string, Deployed>();
    const claims: Claim[] = [];
    const skipped: string[] = [];
    for (const name of only ?? readdirSync(APPS).map((file) => basename(file, '.ts'))) {
      const { app } = (await import(new URL(`${name}.ts`, APPS).href)) as { app: RealApp };
      if (quick && app.quick !== true) continue;
      const missing = app.needs.filter((program) => !isOnPath(program));
      if (missing.length > 0) {
        skipped.push(`${name}: ${missing.join(', ')} not on PATH`);
        continue;
      }
      note(`${name}: ${app.origin}`);
      try {
        const result = await withScope((scope) => deploy(scope, name, app, note));
        results.set(name, result);
        note(`${name}: ${summaryOf(result)}`);
        claims.push(...claimsOf(name, result));
      } catch (error) {
        note(String(error));
        claims.push(claim(`${name} goes live, upgrades and rolls back`, false));
      }
    }
    const sum = (count: (one: Deployed) => number): number =>
      [...results.values()].reduce((n, one) => n + count(one), 0);
    const least = quick || only !== undefined ? 1 : LEAST_APPS;
    return {
      figures: {
        apps: results.size,
        handLines: sum(({ handLines }) => handLines),
        requests: sum(({ requests }) => requests),
        failed: sum(({ failures }) => failures.length),
        lost: sum(({ lost }) => lost),
        each: [...results].map(([name, result]) => `${name}: ${summaryOf(result)}`),
        skipped,
      },
      claims: [...claims, claim(`at least ${least} of the apps ran`, results.size >= least)],
    };
  },
};

const claimsOf = (name: string, { handLines, requests, failures, lost, versionsServed }: Deployed): Claim[] => [
  claim(`${name} needs no line written by hand`, handLines === 0),
  claim(`${name} serves the first version, the second, and the first again`, versionsServed),
  claim(`${name} fails no request and loses no write`, requests >= LEAST_REQUESTS && failures.length + lost === 0),
];

function summaryOf({ typed, requests, failures, lost, longestMs }: Deployed): string {
  const how = failures.length === 0 ? '' : ` (${[...new Set(failures)].slice(0, 3).join('; ')})`;
  const counts = `${failures.length} of ${requests} failed${how}, ${lost} lost`;
  return `${typed.join(', ')}; ${counts}; longest request ${Math.round(longestMs)} ms`;
}
