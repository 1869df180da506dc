import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { keyOf } from '@idunn/authority';
import { must, SAMPLE_BUILD } from '@idunn/authority/testing';
import { createAcmeDriver, createGitSource } from '@idunn/drivers';
import {
  type Digest,
  digestBytes,
  ok,
  type RecordValue,
  randomIds,
  seen,
  systemClock,
  systemTimers,
  TOOL_PROGRAMS,
} from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { BlobBucket, SealedRef } from '@idunn/region';
import {
  createLocalReleaseService,
  type LocalReleaseOptions,
  loadReleaseMover,
  type ReleasePort,
  type SourcePort,
  stagePaths,
  stagesDirectory,
} from '@idunn/release';
import {
  createPackages,
  createRegionKey,
  type PackageService,
  type PackagesOptions,
  packagedIn,
  writeRegionKey,
} from '@idunn/replication/packages';
import { readSecret } from '@idunn/system';
import { pino } from 'pino';
import { type DaemonContext, openDaemonContext } from '../core/context.ts';
import { admitBindings } from '../core/fleet/admit-bindings.ts';
import { memberRecords } from '../hosts/region/member-records.ts';

const RECIPE = `schema = "idunn.recipe/v1"
target = "shop"
[[artifact]]
id = "app"
path = "app"
kind = "directory"
[service]
artifact = "app"
path = "main.sh"
interpreter = "sh"
required_environment = ["TOKEN", "PASSWORD", "VAULTED"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[state]
schema = "shop/1"
[[state.store]]
id = "db"
kind = "sqlite"
path = "shop.db"
`;

/** Every path is inside the fleet directory, so each machine has files of its own. */
export const bindingFor = (fleet: string, more = ''): string => `schema = "idunn.binding/v1"
target = "shop"
[source]
origin = "https://git.example.org/shop.git"
ref = "refs/heads/main"
minimum_revision = "${'0'.repeat(40)}"
[interpreter.sh]
path = "${fleet}/bin/sh"
[state]
root = "${fleet}/data/shop"
[environment]
TOKEN = { secret = "token" }
PASSWORD = { secret = "password" }
VAULTED = { secret = "vaulted" }
[secret.password]
file = "${fleet}/password"
[secret.vaulted]
command = ["${fleet}/bin/vault"]
[endpoint]
[route]
listen = { port = 8443 }
names = ["shop.example.org"]
[region]
${more}`;

/** More than one piece of any stream. */
export const LARGE = Buffer.from(Array.from({ length: 300_000 }, (_, index) => (index * index) % 251));

export function put(file: string, content: string | Buffer, mode = 0o600): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content, { mode });
}

function sourceOf(stages: string, recipeText: () => string): SourcePort {
  return {
    resolve: async ({ origin, commit, minimumRevision }) => {
      const facts = { ...SAMPLE_BUILD.plan.source, origin, minimumRevision, commit: commit ?? '1'.repeat(40) };
      const recipe = Buffer.from(recipeText()).toString('base64');
      return ok({ facts: { ...facts, recipeDigest: digestBytes(recipeText()) }, recipe, fetchMs: 0 });
    },
    async stage(_target, { commit }, stage) {
      const app = join(stagePaths(stages, stage).tree, 'app');
      put(join(app, 'main.sh'), `echo ${commit}`, 0o755);
      put(join(app, 'deep', 'with space', 'large'), LARGE);
      put(join(app, 'empty'), '');
      symlinkSync('main.sh', join(app, 'link'));
      return ok(digestBytes(commit));
    },
  };
}

export interface PackageMachine {
  readonly name: string;
  readonly fleet: string;
  readonly context: DaemonContext;
  readonly release: ReleasePort;
  readonly options: PackagesOptions;
  readonly packages: PackageService;
  /** Plans, seals and records a commit, as a deployment does. */
  seal(digit?: number): Promise<SealedRef>;
  /** What a launch of the last package would be given, by name. */
  secrets(): Promise<Record<string, string>>;
}

/** Machines with real directories, keys, records and releases. Members and claims are what the test says. */
export class PackageMachines {
  members: ReturnType<PackagesOptions['members']> = [];
  claims: ReturnType<PackagesOptions['claims']> = [];
  recipe = RECIPE;
  readonly key = createRegionKey();
  readonly #t: TestContext;
  readonly #bucket: BlobBucket;

  constructor(t: TestContext, bucket: BlobBucket) {
    this.#t = t;
    this.#bucket = bucket;
  }

  claim(home: PackageMachine, stamp: number, release: Digest, wanted: 'running' | 'removed' = 'running'): void {
    this.claims = [{ service: 'shop', stamp, home: { member: home.name, run: 'run' }, release, wanted }];
  }

  /** A machine that has the binding of shop and its secrets. */
  async addHome(name: string, more = ''): Promise<PackageMachine> {
    const machine = await this.add(name);
    const { fleet, context } = machine;
    put(join(fleet, 'bindings', 'shop.toml'), bindingFor(fleet, more.replaceAll('FLEET', fleet)));
    put(join(fleet, 'password'), 'from-a-file');
    put(join(fleet, 'bin', 'vault'), '#!/bin/sh\nprintf from-a-command', 0o755);
    await setToken(context, 'from-the-store');
    return machine;
  }

  async add(name: string): Promise<PackageMachine> {
    const fleet = mkdtempSync(join(tmpdir(), `${name} `));
    const directories = ['state', 'cache', 'runtime', 'logs', 'releases'].map((one) => `${one} = "var/${one}"\n`);
    const region = `name = "fra"\nmachine = "${name}"\nbucket = "https://s3.example.org/b"\naddress = "10.0.0.1"`;
    const acme = '[acme]\ndirectory = "https://acme.example.org"\nagree_to_terms = true';
    const head = `schema = "idunn.fleet/v1"\nid = "${name}"\n${acme}\n[region]\n${region}\ncredentials_file = "/none"`;
    put(join(fleet, 'fleet.toml'), `${head}\n[directories]\n${directories.join('')}`);
    put(join(fleet, 'bin', 'sh'), `the interpreter of ${name}`, 0o755);
    const { uid, username } = userInfo();
    const edges = { clock: systemClock(), timers: systemTimers, ids: randomIds };
    const account = { root: uid === 0, home: fleet, environment: {} };
    const host = { name: 'local', account, user: { name: username, uid }, ...edges };
    const context = must(await openDaemonContext(fleet, host, () => pino({ enabled: false })));
    this.#t.after(async () => {
      await context.store.close();
      await removeTree(fleet);
    });
    must(await writeRegionKey(context.directories.state, this.key));
    const member = { name, key: context.authority.record.publicKey, wanted: 'active' } as const;
    this.members = [...this.members.filter((one) => one.name !== name), member];
    return this.#over(name, fleet, context);
  }

  #over(name: string, fleet: string, context: DaemonContext): PackageMachine {
    const { directories, machine, authority, keyring } = context;
    const local: LocalReleaseOptions = {
      ...machine,
      machine: machine.name,
      uid: machine.user.uid,
      fleet: () => context.fleet.last.fleet,
      directories,
      source: sourceOf(stagesDirectory(directories.cache), () => this.recipe),
      runner: { endAll: async () => undefined } as unknown as LocalReleaseOptions['runner'],
      openInstaller: async () => ({
        resolve: async () => ok({ version: `3.12.${name.at(-1)}`, packages: [] }),
        install: async (_tool, draft) =>
          ok(TOOL_PROGRAMS.python.map((one) => put(join(draft, 'programs', one), name, 0o755))),
      }),
      key: authority.signingKey,
      signer: async (target) => {
        const { keyId, publicKey } = must(await keyring.signer(target)).record;
        return seen({ keyId, publicKey });
      },
      machineFacts: { carried: (target) => packagedIn(context).secretNames(target) },
    };
    const release = createLocalReleaseService(local);
    const sources = { secretStore: context.secrets, timers: machine.timers };
    const options: PackagesOptions = {
      context,
      records: memberRecords(context),
      bucket: this.#bucket,
      members: () => this.members,
      claims: () => this.claims,
      drivers: {
        source: createGitSource({
          git: '/usr/bin/git',
          cache: join(directories.cache, 'git'),
          stages: stagesDirectory(directories.cache),
          pushes: join(directories.state, 'pushes'),
          clock: machine.clock,
        }),
        fetchImage: async () => ok(null),
        containers: {
          describeImages: async () => ok({}),
          readBlob: () => ReadableStream.from([]),
          receiveImages: async () => ok(null),
          removeUnusedImages: () => {},
          needs: async () => ok([]),
          lacks: async () => [],
        },
        mover: () => loadReleaseMover(local),
        readSecret: (secret) => readSecret(secret, { ...sources, carried: (one) => packagedIn(context).secret(one) }),
        acme: createAcmeDriver(directories.state, machine.timers),
        router: { reloadCertificates: async () => ok('reloaded') },
      },
    };
    const packages = createPackages(options);
    const { signal } = new AbortController();
    return {
      name,
      fleet,
      context,
      release,
      options,
      packages,
      async seal(digit = 1) {
        await admitBindings(context, 'shop');
        const { plan } = must(await release.plan({ target: 'shop', ref: String(digit).repeat(40) }, signal));
        const sealed = must(await release.seal(plan, signal, () => undefined));
        const next = { schema: 'idunn.plan-record/v1', digest: sealed.plan, target: 'shop', plan };
        const key = keyOf('plan', sealed.plan);
        await context.store.commit({ mutations: [{ key, expect: 'any', next: next as unknown as RecordValue }] });
        return { plan: sealed.plan, release: sealed.release };
      },
      async secrets() {
        const { plan } = (await packages.storesOf('shop')) ?? assert.fail('no package is here');
        const values: Record<string, string> = {};
        for (const one of plan.launch?.secrets ?? [])
          values[one.name] = String(must(await options.drivers.readSecret(one)));
        return values;
      },
    };
  }
}

export async function setToken({ secrets }: DaemonContext, value: string): Promise<void> {
  const by = { actor: 'operator', tenant: 'local' };
  must(await secrets.set('shop', [{ name: 'token', bytes: Buffer.from(value) }], by));
}
