import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { CertificateAnswer, Version } from '@idunn/client';
import { PROTOCOL } from '@idunn/router';
import { type Fleet, makeFleet } from '../tests/e2e/lib/fleet.ts';
import { addSite, certificateOf, orderIncidents, sitePorts, visit } from '../tests/e2e/lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from '../tests/e2e/lib/pebble.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { type AuthorityFront, startFront } from './lib/authority-front.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

/** `shop` has a redirect and so HTTP-01; `blog`, on the same address, has only TLS-ALPN-01. */
const SITES = { shop: 'shop.example.test', blog: 'blog.example.test' } as const;
const NAMES = Object.values(SITES);
/** The daemon dies when the authority has carried out a request under each of these paths, before its answer. */
const STEPS = ['/finalize-order', '/chalZ', '/certZ', '/order-plz', '/authZ', '/sign-me-up'];
const LOAD = { quick: { clientsPerName: 1, pauseMs: 40 }, full: { clientsPerName: 2, pauseMs: 20 } };
const RETRY_AFTER_S = 3;

export const proof: Proof = {
  name: 'acme',
  promise: 'Certificates are issued and renewed without a failed request, through a failing authority and restarts.',
  skip: NO_PEBBLE,
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const fleet = await makeFleet(scope);
      const [lifetimeS, renewals] = quick ? [24, 1] : [45, 4];
      const brief = await startPebble(scope, { ...sitePorts(fleet), lifetimeS });
      const lasting = await startPebble(scope, sitePorts(fleet));
      const front = await startFront(scope, lasting);
      const roots = (await brief.root()) + (await lasting.root());
      const settings = join(fleet.directory, 'fleet.toml');
      const plain = await readFile(settings, 'utf8');
      await writeFile(settings, plain + brief.fleetTable);
      await addSite(fleet, 'shop', [SITES.shop], true);
      await addSite(fleet, 'blog', [SITES.blog], false);
      await fleet.daemon();
      const ups = await Promise.all(Object.keys(SITES).map((target) => fleet.idunn('up', target)));
      for (const { code, out, err } of ups) if (code !== 0) throw new Error(`up exited with ${code}: ${out}${err}`);
      const challenges = (await all(fleet)).map((one) => one?.issued?.challenge ?? 'none');
      const load = startLoad(fleet, roots, quick ? LOAD.quick : LOAD.full);
      scope.after(load.stop);

      note(`issued by ${challenges.join(' and ')}; they live ${lifetimeS} s and renew by themselves`);
      for (let round = 1; round <= renewals; round += 1) {
        await until(load.fewestSerials, (count) => count > round);
      }
      const renewed = load.fewestSerials() - 1;

      note('the fleet moves to an authority that fails, and then limits orders');
      front.fail();
      await writeFile(settings, plain + front.fleetTable);
      await all(fleet);
      const incidents = await until(
        () => orderIncidents(fleet),
        (open) => open.length === NAMES.length,
      );
      const wereValid = (await all(fleet)).every((one) => one?.valid === true);
      front.limit(RETRY_AFTER_S);
      await until(
        () => lasting.issued(),
        (count) => count >= NAMES.length,
      );
      await settled(fleet);

      const steps = quick ? STEPS.slice(0, 2) : STEPS;
      note(`the daemon is killed at ${steps.length} steps of an order, and the router replaced in one`);
      for (const [index, step] of steps.entries()) {
        await renewThrough(fleet, front, NAMES[index % NAMES.length] ?? '', [step, 'answer'], () => killDaemon(fleet));
      }
      const router = (await versionOf(fleet)).helpers.routerPid;
      await renewThrough(fleet, front, SITES.blog, ['/chalZ', 'request'], () => replaceRouter(fleet));
      const isReplaced = (await versionOf(fleet)).helpers.routerPid !== router;
      await load.stop();

      // Nothing listens while a killed router starts, so this is done without clients.
      await renewThrough(fleet, front, SITES.shop, ['/chalZ', 'request'], () => killDaemon(fleet, 'and router'));
      const left = await until(
        () => orderIncidents(fleet),
        (open) => open.length === 0,
      );
      const { requests, failures } = load;
      const needless = lasting.issued() - NAMES.length - steps.length - 2;
      const { failed: unavailable, limited } = front.refused;
      return {
        figures: {
          challenges,
          scheduledRenewals: renewed * NAMES.length,
          issued: brief.issued() + lasting.issued(),
          needless,
          authorityFailures: unavailable,
          rateLimited: limited,
          daemonKills: steps.length + 1,
          routerReplacements: 1,
          routerKillsWithoutLoad: 1,
          requests: requests(),
          failed: failures.length,
          firstFailures: failures.slice(0, 5),
        },
        claims: [
          claim('issued by HTTP-01 and by TLS-ALPN-01', challenges.join() === 'http-01,tls-alpn-01'),
          claim(`clients saw each name renewed on schedule (${renewed} times)`, renewed >= renewals),
          claim(
            'a failing authority is an incident before expiry, and it closes',
            wereValid && incidents.every((detail) => detail.includes('503')) && left.length === 0,
          ),
          claim(`no name asks again before its Retry-After (${limited})`, limited > 0 && limited <= NAMES.length),
          claim('another router answered a pending challenge', isReplaced),
          claim(`an interrupted order issues exactly one certificate (${needless} more)`, needless === 0),
          claim(`no request fails (${failures.length} of ${requests()})`, failures.length === 0 && requests() > 200),
        ],
      };
    }),
};

async function all(fleet: Fleet): Promise<readonly (CertificateAnswer | undefined)[]> {
  const listed = await fleet.client.certificates();
  if (!listed.ok) throw new Error(listed.refusal.reason);
  return NAMES.map((name) => listed.value.certificates.find((one) => one.name === name));
}

/** Until no order runs or has failed, and the certificate `replaced` is gone. Each look reads and parses them all. */
const settled = (fleet: Fleet, replaced?: string): Promise<unknown> =>
  until(
    () => pause(100).then(() => all(fleet)),
    (names) => names.every((one) => one?.ordering === false && one.failure === null && one.issued?.serial !== replaced),
  );

/** Every request makes a full handshake, and verifies the chain, the name and the dates. */
function startLoad(fleet: Fleet, roots: string, { clientsPerName, pauseMs }: typeof LOAD.full) {
  const serials = new Map<string, Set<string>>(NAMES.map((name) => [name, new Set()]));
  const failures: string[] = [];
  let requests = 0;
  const enough = new AbortController();
  const client = async ([target, name]: readonly [string, string]): Promise<void> => {
    while (!enough.signal.aborted) {
      const answer = await visit(fleet, name, roots).catch(String);
      requests += 1;
      if (typeof answer === 'string' || answer.body !== target) failures.push(`${name}: ${JSON.stringify(answer)}`);
      else serials.get(name)?.add(answer.serial);
      // The orders share the processors with the clients.
      await pause(pauseMs);
    }
  };
  const clients = Array.from({ length: clientsPerName }, () => Object.entries(SITES).map(client)).flat();
  return {
    failures,
    requests: (): number => requests,
    fewestSerials: (): number => Math.min(...[...serials.values()].map(({ size }) => size)),
    stop: async (): Promise<void> => {
      enough.abort();
      await Promise.all(clients);
    },
  };
}

/** Renews a name, with `upset` in the middle of the order. Ends when the authority has issued and all is quiet. */
async function renewThrough(
  fleet: Fleet,
  front: AuthorityFront,
  name: string,
  [path, at]: Parameters<AuthorityFront['hold']>,
  upset: () => Promise<void>,
): Promise<void> {
  const before = (await certificateOf(fleet, name))?.issued?.serial;
  const held = front.hold(path, at);
  await fleet.client.renewCertificate(name);
  const goOn = await held;
  await upset();
  goOn();
  // Of a death before the order was recorded nothing is left, so the operator asks again.
  if (path === '/order-plz' || path === '/sign-me-up') await fleet.client.renewCertificate(name);
  await settled(fleet, before);
}

async function versionOf(fleet: Fleet): Promise<Version> {
  const version = await fleet.client.version();
  if (!version.ok) throw new Error(version.refusal.reason);
  return version.value;
}

async function killDaemon(fleet: Fleet, more?: 'and router'): Promise<void> {
  const { pid, helpers } = await versionOf(fleet);
  process.kill(pid, 'SIGKILL');
  if (more !== undefined && helpers.routerPid !== null) process.kill(helpers.routerPid, 'SIGKILL');
  await fleet.daemon();
}

/** Asks the router for a successor, as the daemon does at an upgrade. */
async function replaceRouter(fleet: Fleet): Promise<void> {
  const before = (await versionOf(fleet)).helpers.routerPid;
  const argv = (await readFile(`/proc/${before}/cmdline`, 'utf8')).split('\0');
  const succeed = { program: argv.slice(0, argv.indexOf('--fleet')), build: argv[argv.indexOf('--build') + 1] };
  const control = connect(join(fleet.runtime, 'router.sock'));
  control.write(`${JSON.stringify({ id: 0, op: 'hello', ask: { protocol: PROTOCOL, fleet: fleet.id } })}\n`);
  await once(control, 'data');
  control.write(`${JSON.stringify({ id: 1, op: 'succeed', ask: succeed })}\n`);
  control.on('error', () => undefined).resume();
  await until(
    async () => (await versionOf(fleet)).helpers.routerPid,
    (pid) => pid !== null && pid !== before,
  );
  control.destroy();
}
