import { addProject, composeFleet } from '../../../tests/e2e/lib/compose-project.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { startWitness } from '../compose/witness.ts';
import { Load, type LoadReport } from '../load.ts';
import { claim, spread } from '../proof.ts';
import { startKamal } from './kamal.ts';
import type { Part } from './part.ts';
import { SHOP_PORT, START_MS, slowShop } from './slow-shop.ts';

const VISITORS = { clients: 4, restMs: 50, paths: { post: '/orders', read: '/' } };
const WRITES_AROUND = 20;
/** kamal-proxy gets every fourth version, and builds and migrates nothing. Both can only shorten its longest wait. */
const KAMAL_EVERY = 4;
/** A freeze aims at one second, and a busy machine adds to that. A pause would take the whole start. */
const WAIT_LIMIT_MS = START_MS / 4;

/** Visitors write from before `work` until after it. */
async function underVisitors(port: number, name: string, work: () => Promise<unknown>): Promise<LoadReport> {
  const load = new Load({ ...VISITORS, port, name });
  const moreWrites = (least = load.acked + WRITES_AROUND) => until(() => load.acked >= least, Boolean);
  try {
    await moreWrites();
    await work();
    await moreWrites();
  } finally {
    await load.stop();
  }
  return load.stop();
}

const longestWaits = (reports: readonly LoadReport[]) => spread(reports.map((one) => spread(one.latenciesMs).max));

export const part: Part = {
  images: ['postgres:18'],
  async run(scope, run) {
    const { freezes } = await startWitness(scope);
    const fleet = await composeFleet(scope);
    await fleet.daemon();
    const shop = await addProject(fleet, 'shop', slowShop(0));
    await shop.firstUp();
    const [url, before] = [await shop.url(), await shop.containers()];
    const read = async <T>(path: string): Promise<T> => (await fetch(url + path)).json() as Promise<T>;
    const kamal = await startKamal(scope, shop, SHOP_PORT);
    const [ofIdunn, ofKamal]: [LoadReport[], LoadReport[]] = [[], []];
    let slowStarts = 0;
    for (let version = 1; version <= (run.quick ? 2 : 20); version++) {
      await shop.commit(slowShop(version));
      const report = await underVisitors(Number(new URL(url).port), `idunn-${version}`, async () => {
        const output = await shop.must('up', 'shop');
        if (version === 1) run.note(output);
        await shop.drained();
      });
      ofIdunn.push(report);
      run.note(`version ${version}: longest wait ${longestWaits([report]).max} ms ${report.failures[0] ?? ''}`);
      const served = await read<{ version: number; startMs: number }>('/');
      if (served.version === version && served.startMs >= START_MS) slowStarts += 1;
      if (kamal !== null && version % KAMAL_EVERY === 1)
        ofKamal.push(await underVisitors(kamal.port, `kamal-${version}`, () => kamal.deploy()));
    }
    const [stored, after] = [new Set(await read<string[]>('/ids')), await shop.containers()];
    const figures = {
      deployments: ofIdunn.length,
      requests: ofIdunn.reduce((sum, { requests }) => sum + requests, 0),
      failed: ofIdunn.flatMap(({ failures, strays }) => [...failures, ...strays]).length,
      longestWaitMs: longestWaits(ofIdunn).max,
      medianLongestWaitMs: longestWaits(ofIdunn).p50,
      freezeMs: spread(freezes.map(({ ms }) => ms)),
      kamalDeployments: ofKamal.length,
      kamalLongestWaitMs: kamal === null ? null : longestWaits(ofKamal).max,
      kamalMedianLongestWaitMs: kamal === null ? null : longestWaits(ofKamal).p50,
    };
    return {
      figures,
      claims: [
        claim(`each version took ${START_MS / 1_000} s to start, and then served`, slowStarts === figures.deployments),
        claim('no request failed', figures.failed === 0),
        claim('no request waited for a quarter of a start', figures.longestWaitMs < WAIT_LIMIT_MS),
        claim(
          'every acknowledged write is stored',
          ofIdunn.every(({ acked }) => acked.every(({ id }) => stored.has(id))),
        ),
        claim('the database kept running', after['db']?.startedAt === before['db']?.startedAt),
      ],
    };
  },
};
