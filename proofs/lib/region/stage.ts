import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import type { RegionAnswer, RegionServiceAnswer } from '@idunn/client';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import {
  CREDENTIALS,
  type Host,
  makeRegionFixture,
  POWER_OFF,
  type RegionFixture,
} from '../../../tests/e2e/lib/region.ts';
import { installRelease } from '../../../tests/e2e/lib/released.ts';
import { ghostlightBinding, makeRepositories } from '../../../tests/e2e/lib/set-up.ts';

/** An example service: ghostlight embeds Idunn, almanac knows nothing of it. `path` takes and lists its writes. */
export interface Example {
  readonly name: 'ghostlight' | 'almanac' | 'album' | 'orders';
  readonly port: number;
  readonly path: 'events' | 'entries';
}

export const GHOSTLIGHT: Example = { name: 'ghostlight', port: 8_090, path: 'events' };
export const ALMANAC: Example = { name: 'almanac', port: 8_080, path: 'entries' };

const ANSWER_MS = 3_000;
const LAST_WORDS = `timeout 10 idunn status
grep -vE '"msg":"(phase|wait)"' /var/log/idunn/main/daemon.log | tail -n 15 | cut -c 1-600`;
const REGION_END = `
[region.end]
driver = "program"
command = ["${POWER_OFF}", "{machine}"]
after = "15s"
pause = "10s"
`;
export const COMMIT = 'git add . && git -c user.name=proof -c user.email=proof@example.org commit -qm Deploy';

/** A region of booted hosts, set up by the commands that a user types. */
export interface RegionStage extends RegionFixture {
  /** Deploys an example with `[region]` on the first host. */
  deploy(example: Example, warmCopies?: number): Promise<void>;
  /** Asks the hosts that are on, in turn, until one's view satisfies `holds`. */
  until(what: string, holds: (view: RegionAnswer) => boolean, withinMs?: number): Promise<RegionAnswer>;
}

export const serviceIn = (view: RegionAnswer, name: string): RegionServiceAnswer | undefined =>
  view.services.find(({ service }) => service === name);

/** It serves, and its copy in the bucket is whole. */
export const isSafe = (service: RegionServiceAnswer | undefined): boolean =>
  service?.state === 'serving' && service.settled && service.firstCopy === null && service.copiedAgoMs !== null;

interface StageOptions {
  readonly hosts: number;
  readonly powerSwitch?: boolean;
  /** So many hosts, from the first on, run 56900372. The first founds the region, so it lets both versions in. */
  readonly released?: number;
  /** The hosts can run a Docker. `tests/e2e/lib/region-projects.ts` installs it. */
  readonly containers?: boolean;
}

export async function stageRegion(
  scope: Scope,
  { hosts: count, powerSwitch = false, released = 0, containers = false }: StageOptions,
): Promise<RegionStage> {
  const site = await makeRegionFixture(
    scope,
    Array.from({ length: count }, (_, index) => `web${index + 1}`),
    { containers },
  );
  scope.after(async () => {
    if (!scope.passed) for (const host of site.hosts) scope.diagnostic(await lastWords(host));
  });
  const first = site.host('web1');
  for (const host of site.hosts.slice(0, released)) installRelease(host, '56900372');
  await Promise.all([
    ...site.hosts.map((host) => host.sh('idunn setup --yes')),
    makeRepositories(first.path('/opt/src')),
  ]);
  const init = `idunn region init ${site.minio.url} --address ${first.address} --json < ${CREDENTIALS}`;
  const { code } = JSON.parse(await first.sh(init)) as { code: string };
  await Promise.all(
    site.hosts.slice(1).map((host) => host.sh(`idunn region join --address ${host.address}`, { input: code })),
  );
  if (powerSwitch) for (const host of site.hosts) await appendFile(host.path('/etc/idunn/fleet.toml'), REGION_END);
  return {
    ...site,
    deploy: (example, warmCopies = 1) => deploy(first, example, warmCopies),
    until: (...asked) => until(site, ...asked),
  };
}

async function deploy(host: Host, { name }: Example, warmCopies: number): Promise<void> {
  const directory = `/opt/src/${name}`;
  const file = host.path(`/etc/idunn/bindings/${name}.toml`);
  if (name === 'almanac') await host.sh(`idunn init; ${COMMIT}`, { directory });
  else {
    const text = ghostlightBinding(directory, (await host.sh('git rev-parse HEAD', { directory })).trim());
    // An upgrade replaces the Node inside Idunn's package, so the service uses this clone's.
    await writeFile(file, text.replaceAll(/\/usr\/local\/lib\/node_modules\/idunn\/[^"]+/g, process.execPath));
    await host.sh('mkdir -p /srv/ghostlight; idunn setup --yes');
  }
  const binding = (await readFile(file, 'utf8')).replace(
    /^listen = \{ host = "127.0.0.1"/m,
    'listen = { host = "0.0.0.0"',
  );
  await writeFile(file, `${binding}\n[region]\nwarm_copies = ${warmCopies}\n`);
  await host.sh(`idunn up ${name}`);
}

async function until(
  site: Pick<RegionFixture, 'hosts'>,
  what: string,
  holds: (view: RegionAnswer) => boolean,
  withinMs = 120_000,
): Promise<RegionAnswer> {
  const deadline = performance.now() + withinMs;
  let last = 'no host answered';
  for (let round = 0; performance.now() < deadline; round++) {
    const host = site.hosts[round % site.hosts.length];
    const view = host === undefined ? null : await viewOf(host);
    if (view !== null && holds(view)) return view;
    if (view !== null) last = JSON.stringify(view);
    await pause(200);
  }
  throw new Error(`Not within ${withinMs / 1_000} s: ${what}. Last seen: ${last}`);
}

/** `null` of a host that is off, frozen or starting. */
export async function viewOf(host: Host): Promise<RegionAnswer | null> {
  if (!host.isOn()) return null;
  const answer = await Promise.race([host.client().status(), pause(ANSWER_MS, null, { ref: false })]);
  return answer?.ok === true ? (answer.value.region ?? null) : null;
}

export async function lastWords(host: Host): Promise<string> {
  if (!host.isOn()) return `${host.name} is off`;
  await host.freeze(false);
  const { out, err } = await host.run(['sh', '-c', LAST_WORDS]);
  return `--- ${host.name}\n${out}${err}`;
}

/** What `idunn region ended` asks of the daemon once a person has typed that the machine is off. */
export async function declareEnded(stage: RegionStage, victim: Host): Promise<void> {
  const witness = stage.host(victim.name === 'web1' ? 'web2' : 'web1').client();
  let reason = '';
  // A beat that was on its way makes the first word void.
  for (let attempt = 0; attempt < 5; attempt++) {
    const facts = await witness.askRegion({ action: 'end-facts', machine: victim.name });
    const ended = facts.ok
      ? await witness.askRegion({
          action: 'ended',
          machine: victim.name,
          runs: facts.value.runs,
          beat: facts.value.beat,
        })
      : facts;
    if (ended.ok) return;
    reason = ended.refusal.reason;
  }
  throw new Error(`${victim.name} could not be declared ended: ${reason}`);
}

/** Waits until the bucket has all that the service wrote on its home before `sinceMs`. */
export async function copiedSince(home: Host, name: string, sinceMs: number, withinMs?: number): Promise<void> {
  const holds = (view: RegionAnswer): boolean =>
    Date.now() - (serviceIn(view, name)?.copiedAgoMs ?? Number.POSITIVE_INFINITY) > sinceMs + ANSWER_MS;
  await until({ hosts: [home] }, `${name} is copied`, holds, withinMs);
}
