import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Client, TransactionAnswer } from '@idunn/client';
import type { Fleet } from '../tests/e2e/lib/fleet.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { claim, type Proof, spread } from './lib/proof.ts';
import { type Build, buildEdition } from './lib/site/app.ts';
import { killAt, STEPS } from './lib/site/kill-at.ts';
import { newTally, type Site, startVisitors, visit } from './lib/site/visitors.ts';
import { portOf, withFleet } from './lib/stage.ts';

/** More than are retained, so that only `keep_assets` keeps an old directory. */
const BUILDS = 4;
const VISITORS = 20;
const KILLS_FOR_A_STEP = 8;

const bindingOf = (fleet: Fleet, repository: string, first: string, keepAssets: string): string => `
schema = "idunn.binding/v1"
target = "site"
source = { origin = "${repository}", ref = "refs/heads/main", minimum_revision = "${first}" }
route = { listen = { port = ${portOf(fleet)} } }
retention = { releases = 2 }

[workload]
driver = "static-release"
current_link = "${fleet.work}/current"
keep_assets = "${keepAssets}"
carry = { source = "${fleet.work}/config.json", destination = "config.json" }
`;

/** `null` rolls back. Answers the transaction. */
async function submit(client: Client, build: Build | null): Promise<string> {
  const asked = { operationId: randomUUID(), target: 'site' };
  const receipt = await client.command(
    build === null ? { ...asked, kind: 'rollback', to: null } : { ...asked, kind: 'up', ref: build.commit },
  );
  if (!receipt.ok) throw new Error(receipt.refusal.reason);
  return receipt.value.transaction;
}

async function ended(client: Client, transaction: string): Promise<TransactionAnswer> {
  const view = await until(
    () => client.transaction(transaction),
    (seen) => seen.ok && seen.value.result !== null,
  );
  if (!view.ok) throw new Error(view.refusal.reason);
  return view.value;
}

export const proof: Proof = {
  name: 'static-flip',
  promise:
    'A site is flipped under load without a failed request or a mixed page, also when the daemon dies in a flip.',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const flips = quick ? 20 : 100;
      const repository = join(fleet.work, 'site');
      const builds: Build[] = [];
      for (let edition = 1; edition <= BUILDS; edition++) builds.push(await buildEdition(repository, edition));
      const site: Site = { url: fleet.url, builds, linkedPage: join(fleet.work, 'current/site/index.html') };
      const bind = (keepAssets: string): Promise<void> =>
        writeFile(
          join(fleet.directory, 'bindings/site.toml'),
          bindingOf(fleet, repository, builds[0]?.commit ?? '', keepAssets),
        );
      // The site takes the address of the fleet's example service, which is never deployed here.
      await fleet.bind((text) => text.replace(`port = ${portOf(fleet)}`, 'port = 9'));
      await bind('1d');
      let pid = await fleet.daemon();

      const served: Build[] = [];
      const wrong: string[] = [];
      /** One flip. Afterwards the route is asked for its page and its site file; Idunn's word does not count (F19). */
      async function flip(kind: 'up' | 'rollback', meanwhile?: (id: string) => Promise<void>) {
        const next =
          kind === 'up' ? builds[(builds.findIndex((one) => one === served.at(-1)) + 1) % BUILDS] : served.at(-2);
        if (next === undefined) throw new Error('there is no build to flip to');
        const config = JSON.stringify({ flip: served.length });
        await writeFile(join(fleet.work, 'config.json'), config);
        const transaction = await submit(fleet.client, kind === 'up' ? next : null);
        await meanwhile?.(transaction);
        const view = await ended(fleet.client, transaction);
        const [page, carried] = await Promise.all(
          ['/', '/config.json'].map(async (at) => (await fetch(site.url + at)).text()),
        );
        const isServed = page === next.files.get('/index.html') && carried === config;
        if (view.result?.outcome !== 'admitted' || !isServed) wrong.push(`${kind}: ${JSON.stringify(view.result)}`);
        served.push(next);
        return view;
      }

      await flip('up');
      const stop = startVisitors(site, VISITORS);
      const views: TransactionAnswer[] = [];
      for (let round = 1; round <= flips; round++) {
        views.push(await flip(round % 4 === 0 ? 'rollback' : 'up'));
        if (round % 10 === 0) note(`${round} flips`);
      }
      const diedAt: string[] = [];
      for (const step of STEPS) {
        for (let tries = 0; tries < KILLS_FOR_A_STEP && !diedAt.includes(step); tries++) {
          await flip('up', async (transaction) => {
            diedAt.push(await killAt(fleet, pid, transaction, step));
            note(`aimed at ${step}; the dead daemon's record says ${diedAt.at(-1)}`);
            pid = await fleet.daemon();
          });
        }
      }
      const tally = await stop();

      // The control: without kept assets, the same visitor must see a failure.
      await bind('0s');
      const control = newTally();
      await visit(site, control, '/', () => flip('up'));

      for (const one of [...wrong, ...tally.failed, ...tally.mixed].slice(0, 10)) note(one);
      const assets = new Set(builds.flatMap(({ files }) => [...files.keys()].filter((path) => path !== '/index.html')));
      const flipping = views.flatMap(({ phases }) => phases.find(({ phase }) => phase === 'flipping')?.tookMs ?? []);
      return {
        figures: {
          flips,
          visits: tally.visits,
          requests: tally.requests,
          straddled: tally.straddled,
          failed: tally.failed.length,
          mixed: tally.mixed.length,
          flipMs: spread(flipping),
          commandMs: spread(views.flatMap(({ result }) => result?.durationMs ?? [])),
          diedAt,
          failedWithoutKeptAssets: control.failed.length,
        },
        claims: [
          claim('each Vite build has three hashed assets of its own', assets.size === 3 * BUILDS),
          claim('every flip was admitted, and the route then gave its page and its site file', wrong.length === 0),
          claim('every flip was timed', flipping.length === flips),
          claim('no request failed on its first try', tally.failed.length === 0),
          claim('every visit got page and assets of one build, byte for byte', tally.mixed.length === 0),
          claim('visits outlasted flips, at least one for each', tally.straddled >= flips),
          claim(
            'the daemon died with each of the three steps on record',
            STEPS.every((step) => diedAt.includes(step)),
          ),
          claim('with keep_assets = "0s", a visit that outlasts a flip fails', control.failed.length > 0),
        ],
      };
    }),
};
