import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext } from 'node:test';
import type { LeasePort, MintRequest, RouteMember } from '@idunn/authority';
import {
  type JoinHarness,
  jobPortContract,
  minted,
  must,
  routePortContract,
  workloadPortContract,
} from '@idunn/authority/testing';
import type { RouteContract, StateContract } from '@idunn/config';
import {
  Cluster,
  type ClusterContext,
  createServiceRoutes,
  createSetDriver,
  isReady,
  LABEL,
  POD_DIRECTORY,
  podsOf,
  podTaskPorts,
  type SetDriver,
  type SetHandle,
  SetNotes,
  setOf,
} from '@idunn/drivers/kubernetes';
import { ok, randomIds, refusal, refused, systemClock, systemTimers } from '@idunn/kernel';
import { authorityKey, expected, key, signerKey } from '@idunn/readiness/testing';
import { eventually } from './lib/admin.ts';
import { enterCluster } from './lib/enter.ts';
import { baseImage } from './lib/images.ts';
import { clusterFile } from './lib/layout.ts';
import { makeNamespace } from './lib/namespace.ts';
import { sampleProgram } from './lib/sample.ts';

const skip = await enterCluster();
const KILL_SLEEP = 'cd /proc; for p in [0-9]*; do [ "$(cat $p/cmdline)" = sleep8080 ] && kill -KILL $p && exit; done';
const backend = { host: '0.0.0.0', port: 8080 };

const requestIn = (namespace: string, image: string): MintRequest => ({
  requestId: randomIds.fresh('rq'),
  activation: randomIds.fresh('act'),
  incarnation: key,
  expected: { ...expected, target: 'web', state: null, runtime: { ...expected.runtime, entry: null } },
  launch: {
    program: { kind: 'image', image, entrypoint: ['perl', '-e', sampleProgram('one')] },
    args: [{ slot: 'endpoint-port' }],
    environment: {},
    secrets: [],
    endpoint: { protocol: 'http', host: backend.host, fromPort: backend.port, toPort: backend.port },
    limits: { memoryBytes: null, processes: null, openFiles: null, logBytes: 1_000_000, logFiles: 3 },
    manager: { driver: 'kubernetes', namespace, scratch: [], stopMs: 10_000 },
    singleProcess: false,
  },
  state: null,
  health: {
    kind: 'attended',
    probe: { kind: 'tcp' },
    path: null,
    freshnessMs: 300_000,
    intervalMs: 5_000,
    timeoutMs: 2_000,
    successes: 1,
    failures: 3,
  },
  start: 'overlapping',
  takenPorts: [],
});

const routeNamed = (name: string): RouteContract => ({
  name,
  listen: { host: name, port: 80 },
  protocol: 'http',
  names: [],
  tls: null,
  redirect: null,
  proxyProtocol: false,
  idleMs: 0,
  holdMs: 0,
  holdRequests: 0,
  holdBytes: 0,
});

async function harnessOf(t: TestContext) {
  const [{ name: namespace, kubeconfig }, reference] = [await makeNamespace(t), await baseImage()];
  const root = await mkdtemp(join(tmpdir(), 'idunn-sets-'));
  const shared = { fleet: 'bench', clock: systemClock(), timers: systemTimers };
  const cluster = new Cluster({
    ...shared,
    name: 'prod',
    settings: { kubeconfig, namespace },
    log: (text) => t.diagnostic(text),
  });
  let driver: SetDriver | undefined;
  t.after(async () => {
    driver?.close();
    cluster.close();
    await rm(root, { recursive: true });
  });
  await eventually(() => cluster.isAttached, Boolean);
  const options: ClusterContext['options'] = {
    ...shared,
    machine: 'prod',
    roots: { runtime: join(root, 'run'), logs: join(root, 'logs') },
    remoteDirectory: POD_DIRECTORY,
    authorityKey,
    signerKeyFor: async () => ok(signerKey),
    observerEndpoint: () => null,
    artifactFile: () => assert.fail('the image has no artifact'),
  };
  const imageOf = async () => ok({ reference, architecture: null, config: {} });
  const env = { HOME: clusterFile('.'), KUBECONFIG: kubeconfig };
  const kubectl = (...words: string[]) =>
    execFileSync(clusterFile('bin/kubectl'), ['-n', namespace, ...words], { env, stdio: 'pipe' });
  return {
    cluster,
    options,
    imageOf,
    kubectl,
    daemon() {
      driver?.close();
      driver = createSetDriver({ cluster, options, notes: new SetNotes(options), imageOf });
      return driver;
    },
    request: () => requestIn(namespace, reference),
    begun: async (handle: SetHandle) => void (await eventually(() => podsOf(cluster, handle).some(isReady), Boolean)),
    lives: ({ activation }: SetHandle) =>
      kubectl('get', 'pods', '-l', `${LABEL.activation}=${activation}`, '-o', 'jsonpath={..phase}').includes('Running'),
    /** Kubernetes would restart a pod, so a set ends only by its deletion. */
    crash(handle: SetHandle) {
      const set = `replicaset/${setOf(cluster, handle)?.metadata.name}`;
      kubectl('patch', set, '--type=merge', '-p', '{"spec":{"replicas":0}}');
      kubectl('delete', 'pods', '--all', '--now');
      void eventually(() => cluster.cached('pods').all().length === 0, Boolean).then(() => kubectl('delete', set));
    },
  };
}

/** The pods are real. The lease is one variable, because postgres.test.ts runs jobs against a server. */
async function jobHarnessOf(t: TestContext): Promise<JoinHarness> {
  const harness = await harnessOf(t);
  const { cluster, imageOf } = harness;
  const driver = harness.daemon();
  const launched = await minted(driver, harness.request());
  const handle = must(await driver.start(launched));
  const state = { fence: 'sessions-ended', stores: [], postgres: { variables: {} } } as unknown as StateContract;
  let holds = true;
  const swap = async () => {
    holds = false;
    return { kind: 'swapped' };
  };
  const urlOf = async () =>
    holds ? ok('postgres://holder:password@db/web') : refused(refusal('join-closed', 'The lease has moved.'));
  const options = { ...harness.options, logins: { urlOf } };
  const jobPod = (job: string) => cluster.cached('pods').of('web', handle.activation, job).find(isReady);
  const program = { ...launched.launch.program, entrypoint: ['sleep'] };
  const [launch, sealed] = [
    { ...launched.launch, program },
    { executable: null, entry: null },
  ];
  return {
    handle,
    keepsExits: true,
    request: { ...launched, launch, state, name: 'worker', run: 1, sealed },
    daemon() {
      const context = { cluster, options, imageOf, notes: new SetNotes(options) };
      const ports = podTaskPorts(context, harness.daemon(), { swap } as unknown as LeasePort);
      // The suite expects exits, and a Pod that is deleted before its start has none.
      const start: typeof ports.jobs.start = async (request) => {
        const started = await ports.jobs.start(request);
        if (started.ok) await eventually(() => jobPod(request.job), Boolean);
        return started;
      };
      return { ...ports, jobs: { ...ports.jobs, start } };
    },
    kill: async (job) => void harness.kubectl('exec', `${jobPod(job)?.metadata.name}`, '--', 'sh', '-c', KILL_SLEEP),
  };
}

describe('the drivers of a cluster', { skip }, () => {
  workloadPortContract('kubernetes', harnessOf);
  jobPortContract('kubernetes', jobHarnessOf);
  routePortContract(
    'kubernetes',
    async (t) => {
      const harness = await harnessOf(t);
      const { cluster } = harness;
      const driver = harness.daemon();
      async function member(): Promise<RouteMember> {
        const handle = must(await driver.start(await minted(driver, harness.request())));
        await harness.begun(handle);
        return { incarnation: key, activation: handle.activation, backend };
      }
      return {
        route: createServiceRoutes({
          cluster,
          ingress: () => ({}),
          redact: (...asked) => driver.redact(...asked),
          ids: randomIds,
        }),
        contracts: [routeNamed('web'), routeNamed('second')],
        members: await Promise.all([member(), member()]),
        sendHeld: () => assert.fail('a Service holds no request'),
        sendEndless: () => assert.fail('a Service counts no request'),
      };
    },
    { holdsRequests: false, countsOpenRequests: false, identifiesMember: false, protectsOpenRequests: false },
  );
});
