import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { type Fleet, IDUNN, type Ran } from '../tests/e2e/lib/fleet.ts';
import { addShop, outcomesOf, type Shop } from '../tests/e2e/lib/shop.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { Load } from './lib/load.ts';
import { claim, type Proof, round } from './lib/proof.ts';
import { withFleet } from './lib/stage.ts';

/** The provider stands last, so the order is the graph's work. */
const NEEDS = {
  web: 'api',
  api: 'store',
  admin: 'store',
  mail: 'store',
  search: 'store',
  feed: 'store',
  billing: 'store',
  store: null,
};
const TARGETS = Object.keys(NEEDS);
const DEPENDENTS = TARGETS.filter((target) => target !== 'store');
/** Each program waits this long before it listens, as one does that fills a cache. */
const WARM_UP_MS = 500;
const COUNT_EVERY_MS = 50;

const count = (ran: Ran, outcome: string): number => outcomesOf(ran).filter((one) => one.outcome === outcome).length;
const pidsOf = async (shop: Shop, targets: readonly string[]): Promise<string> =>
  (await Promise.all(targets.map(async (target) => (await shop.ask(target)).pid))).join();

export const proof: Proof = {
  name: 'profile',
  promise: 'One command brings eight targets up in order around one provider, and survives its client and its daemon.',
  async run({ quick, note }) {
    const serial = await withFleet((fleet) => fromNothing(fleet, '--parallel', '1'));
    return withFleet(async (fleet) => {
      const { shop, ...first } = await fromNothing(fleet);
      note(`from nothing: ${first.tookMs} ms, one at a time ${serial.tookMs} ms`);
      const pids = await pidsOf(shop, TARGETS);
      const unchanged = count(await fleet.idunn('up', 'profile:shop', '--json'), 'unchanged');
      const samePids = pids === (await pidsOf(shop, TARGETS));
      const upgrades = quick ? 1 : 10;
      const upgraded = await upgradeProvider(fleet, shop, upgrades);
      const incompatible = await breakProvider(fleet, shop);
      const killed = await killInTheMiddle(fleet, shop);
      const ratio = round(first.tookMs / serial.tookMs);
      const { tookMs, admitted, providerProcesses, sawProvider, mostAtOnce } = first;
      return {
        figures: {
          admitted,
          providerProcesses,
          sawProvider,
          mostAtOnce,
          tookMs,
          serialMs: serial.tookMs,
          ratio,
          unchanged,
          samePids,
          ...upgraded,
          ...incompatible,
          ...killed,
        },
        claims: [
          claim('all eight were admitted, in parallel and one at a time', admitted === 8 && serial.admitted === 8),
          claim('exactly one process of the provider was ever seen', providerProcesses === 1),
          claim('each dependent found its provider serving when it started', sawProvider === 7),
          claim('four were at work at once, and one with --parallel 1', mostAtOnce === 4 && serial.mostAtOnce === 1),
          claim('the same again changed nothing', unchanged === 8 && samePids),
          claim('each new provider answered through its dependents', upgraded.upgrades === upgrades),
          claim('no request failed, of enough', upgraded.failed === 0 && upgraded.requests >= 100),
          claim('no dependent was restarted for it', upgraded.dependentsKept),
          claim('an incompatible provider was refused by name, and nothing changed', incompatible.incompatibleRefused),
          claim('client and daemon were killed in the middle', killed.endedAtKill > 0 && killed.endedAtKill < 8),
          claim(
            'the next daemon deployed all eight, each once',
            killed.servingAfterKill === 8 && killed.commands === 8,
          ),
        ],
      };
    });
  },
};

async function fromNothing(fleet: Fleet, ...words: readonly string[]) {
  const shop = await addShop(fleet, NEEDS, WARM_UP_MS);
  await fleet.daemon();
  await until(
    () => fleet.client.status(),
    (status) => status.ok && status.value.targets.some((one) => one.target === 'observer' && one.admitted !== null),
  );
  const providers = new Set<string>();
  const counting = setInterval(() => {
    for (const pid of providerPids(fleet)) providers.add(pid);
  }, COUNT_EVERY_MS).unref();
  const begunMs = performance.now();
  const ran = await fleet.idunn('up', 'profile:shop', '--json', ...words);
  const tookMs = Math.round(performance.now() - begunMs);
  clearInterval(counting);
  const refusals = JSON.stringify(outcomesOf(ran).filter(({ refusal }) => refusal !== null));
  if (ran.code !== 0) throw new Error(`up ended with ${ran.code}: ${refusals}${ran.err}`);
  const answers = await Promise.all(DEPENDENTS.map((target) => shop.ask(target)));
  let [atOnce, mostAtOnce] = [0, 0];
  for (const { kind } of await commandsAndOutcomes(fleet)) {
    atOnce += kind === 'command.accepted' ? 1 : -1;
    mostAtOnce = Math.max(mostAtOnce, atOnce);
  }
  const sawProvider = answers.filter((answer) => answer.sawProvider).length;
  return { shop, tookMs, admitted: count(ran, 'admitted'), providerProcesses: providers.size, sawProvider, mostAtOnce };
}

/** From the history, the oldest first. */
async function commandsAndOutcomes({ client }: Fleet) {
  const history = await client.history({ limit: 1_000 });
  if (!history.ok) throw new Error(history.refusal.reason);
  return history.value.entries
    .filter(
      ({ subject, kind }) => TARGETS.includes(subject) && /^(?:command\.accepted|transaction\.outcome)$/.test(kind),
    )
    .toReversed();
}

const providerPids = ({ work }: Fleet): string[] =>
  readdirSync('/proc').filter((pid) => {
    try {
      const [, file = '', ...args] = readFileSync(`/proc/${Number(pid)}/cmdline`, 'utf8')
        .split('\0')
        .slice(0, -1);
      // Only the provider is told no provider's port.
      return file.startsWith(work) && file.endsWith('/main.mjs') && args.length === 1;
    } catch {
      // It has ended meanwhile, or is no process.
      return false;
    }
  });

async function upgradeProvider(fleet: Fleet, shop: Shop, times: number) {
  const before = await pidsOf(shop, DEPENDENTS);
  const loads = ['web', 'admin'].map((name) => new Load({ port: shop.portOf(name), clients: 4, restMs: 20, name }));
  let upgrades = 0;
  for (let version = 2; version <= times + 1; version++) {
    await shop.release(version, ['store']);
    await fleet.up('store');
    const answer = await fetch(`http://127.0.0.1:${shop.portOf('web')}`, { method: 'POST', body: '{}' });
    if (((await answer.json()) as { version: number }).version === version) upgrades += 1;
    await Promise.all(loads.map((load) => load.moreAcked(50)));
  }
  const reports = await Promise.all(loads.map((load) => load.stop()));
  return {
    upgrades,
    requests: reports.reduce((sum, { requests }) => sum + requests, 0),
    failed: reports.flatMap(({ failures, strays }) => [...failures, ...strays]).length,
    dependentsKept: before === (await pidsOf(shop, DEPENDENTS)),
  };
}

async function breakProvider(fleet: Fleet, shop: Shop) {
  const before = await pidsOf(shop, TARGETS);
  await fleet.edit('deployment/store.toml', (text) => text.replace('store/1', 'store/2'));
  const tries = [await fleet.up('store'), await fleet.up('profile:shop')];
  await fleet.edit('deployment/store.toml', (text) => text.replace('store/2', 'store/1'));
  const areRefused = tries.every(({ code, outcome }) => code === 3 && outcome.refusal?.reason.includes('store/1'));
  return {
    refusals: tries.map(({ outcome }) => outcome.refusal?.code ?? outcome.outcome),
    incompatibleRefused: areRefused && before === (await pidsOf(shop, TARGETS)),
  };
}

/** Nobody asks for anything after the kills: the next daemon has only the record. */
async function killInTheMiddle(fleet: Fleet, shop: Shop) {
  await shop.release(100, TARGETS);
  const daemon = await fleet.client.version();
  if (!daemon.ok) throw new Error(daemon.refusal.reason);
  const words = [IDUNN, '--fleet', fleet.directory, 'up', 'profile:shop', '--parallel', '2', '--operation-id', 'op-z'];
  const client = spawn(process.execPath, words, { stdio: 'ignore' });
  const ended = async (): Promise<number | null> => {
    const status = await fleet.client.status();
    if (!status.ok) throw new Error(status.refusal.reason);
    return status.value.batches?.[0]?.targets.filter(({ state }) => state === 'ended').length ?? null;
  };
  await until(ended, (targets) => targets !== null);
  client.kill('SIGKILL');
  await once(client, 'exit');
  const endedAtKill = (await until(ended, (targets) => targets === null || targets >= 2)) ?? 8;
  process.kill(daemon.value.pid, 'SIGKILL');
  await until(
    () => fleet.client.version(),
    ({ ok }) => !ok,
  );
  await fleet.daemon();
  await until(ended, (targets) => targets === null);
  const answers = await Promise.all(TARGETS.map((target) => shop.ask(target)));
  const commands = (await commandsAndOutcomes(fleet)).filter(
    ({ kind, body }) => kind === 'command.accepted' && JSON.stringify(body).includes('"op-z:'),
  );
  return {
    endedAtKill,
    servingAfterKill: answers.filter(({ version }) => version === 100).length,
    commands: commands.length,
  };
}
