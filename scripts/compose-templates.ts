// Counts the compose templates that planning accepts: of all Coolify's, and of those of Dokploy's that Compose accepts.
// It needs Compose and bubblewrap, and no engine. Usage: npm run compose-templates -- [--shard I/N] CHECKOUT…
// With --catalogue, each argument is a Git repository, whose templates get the files and settings of `idunn up --app`.

import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { dockerConfigOf, freeWebsiteName, templateRequestIn, withWebsite } from '@idunn/config';
import { pageWebsites } from '@idunn/daemon/testing';
import { Compose, outlineProject, surveyProject } from '@idunn/drivers/compose';
import { folderUse, proposeWebsites } from '@idunn/init';
import * as kernel from '@idunn/kernel';
import { createLocalReleaseService, loadFleet, type SourcePort, stagePaths, stagesDirectory } from '@idunn/release';
import type { ProposedWebsite } from '@idunn/schemas';
import { findBubblewrap } from '@idunn/system';
import { templatesOfCatalogue } from './lib/catalogue-templates.ts';
import { madeUp, type Template, templatesIn } from './lib/compose-templates.ts';

const TARGET = 'template';
const FIRST_PORT = 18_950;
const COMMIT = '1'.repeat(40);
const { signal } = new AbortController();

function valueOf<T>(outcome: kernel.Outcome<T>): T {
  if (outcome.ok) return outcome.value;
  throw new Error(outcome.refusal.reason);
}

const root = mkdtempSync(join(tmpdir(), 'idunn-templates-'));
// Git's account must reach its cache.
chmodSync(root, 0o711);
const directories = ['state', 'runtime', 'releases', 'logs', 'cache'].map((name) => `${name} = "var/${name}"`);
mkdirSync(join(root, 'bindings'));
writeFileSync(
  join(root, 'fleet.toml'),
  `schema = "idunn.fleet/v1"\nid = "t"\n[directories]\n${directories.join('\n')}\n`,
);
const readFleet = () => loadFleet(root, { root: false, home: root, environment: {} });
let fleet = valueOf(await readFleet());
let current: Template | undefined;
/** How many templates have planned with several websites, each site with its own variables. */
let withSeveral = 0;
/** The grants beyond `root` that the current template needs. */
let furtherGrants: readonly string[] = [];

const treeOf = (stage: string): string => stagePaths(stagesDirectory(fleet.directories.cache), stage).tree;

function writeFiles(directory: string, files: Template['files']): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
}

/** Stands in for Git: the commit is the current template. */
const source: SourcePort = {
  resolve: async ({ origin, ref, selection, recipePath, lfsPointers }) => {
    const ids = { commit: COMMIT, tree: COMMIT, minimumRevision: COMMIT, recipeBlob: COMMIT };
    const more = {
      objectFormat: 'sha1',
      recipeDigest: kernel.digestBytes(''),
      gitlinks: [],
      authorization: null,
    } as const;
    return kernel.ok({
      facts: { origin, ref, selection, recipePath, lfsPointers, ...ids, ...more },
      recipe: '',
      fetchMs: 0,
    });
  },
  async stage(_target, _facts, stage) {
    writeFiles(treeOf(stage), current?.files ?? {});
    return kernel.ok(kernel.digestBytes(''));
  },
};

const configFile = dockerConfigOf({ environment: process.env, home: homedir() });
const compose = new Compose({ socket: () => '', configFile, path: process.env['PATH'] ?? '' });
const context = {
  fleet: 't',
  compose,
  bubblewrap: () => findBubblewrap(),
  hidden: () => [],
  secrets: { timers: kernel.systemTimers },
};
const key = kernel.signingKeyFromSeed(Buffer.alloc(32).toString('base64'));
const noBuild = () => Promise.reject(new Error('planning builds nothing'));
const release = createLocalReleaseService({
  fleet: () => fleet,
  machine: 'local',
  directories: fleet.directories,
  source,
  runner: { run: noBuild, endAll: noBuild },
  projects: {
    outline: (order, stage) => outlineProject(context, order, treeOf(stage), signal),
    survey: (order, stage) => surveyProject(context, order, treeOf(stage), signal),
    abandoned: noBuild,
  },
  key,
  signer: async () => kernel.seen({ keyId: key.keyId, publicKey: kernel.publicKeyOf(key.privateKey) }),
  uid: process.getuid?.() ?? 0,
  clock: kernel.systemClock(),
  ids: kernel.randomIds,
});

async function bind(
  variables: Template['variables'],
  grants: readonly string[],
  websites: readonly ProposedWebsite[] = [],
): Promise<kernel.Outcome<unknown>> {
  const lines = [
    `schema = "idunn.binding/v1"\ntarget = "${TARGET}"`,
    `[source]\norigin = "/template"\nref = "refs/heads/main"\nminimum_revision = "${COMMIT}"`,
    `[state]\nroot = "${join(root, 'data')}"`,
    `[compose]\ngrants = ${JSON.stringify(grants)}`,
    ...(current?.isFromCatalogue ? ['other_ports = "closed"\npublic_images = true\nfiles = ["compose.yaml"]'] : []),
    '[environment]',
    ...Object.entries(variables).map(([name, text]) => `${name} = { text = ${JSON.stringify(text)} }`),
  ];
  const names: string[] = [];
  const text = websites.reduce(
    (written, { to, site, prefixes, matchesText, stripsPrefix, allow, passwordFor }, at) => {
      const name = freeWebsiteName(to, names);
      names.push(name);
      const listen = { host: '127.0.0.1', port: FIRST_PORT + websites.findIndex((one) => one.site === site) };
      const paths = prefixes.length > 0 && { prefixes, match_as_text: matchesText, strip_prefix: stripsPrefix };
      const password = passwordFor && { user: 'nobody', hash: `scrypt:${'0'.repeat(32)}:${'0'.repeat(64)}` };
      return withWebsite(written, at === 0 ? null : name, { to, listen, ...paths, allow, password });
    },
    `${lines.join('\n')}\n`,
  );
  writeFileSync(join(root, 'bindings', `${TARGET}.toml`), text);
  const read = await readFleet();
  if (read.ok) fleet = read.value;
  return read;
}

/** Answers as the first `up` would: a value for each required variable, each grant, and the declared websites. */
async function plan(template: Template, variables: Record<string, string>): Promise<kernel.Outcome<unknown>> {
  current = template;
  if (template.refusal !== undefined) return kernel.refused(template.refusal);
  try {
    // In a plain folder, the command reads the file before the server does.
    if (!template.isFromCatalogue) folderUse({ files: Object.keys(template.files) }, (path) => template.files[path]);
  } catch (error) {
    return kernel.refused(kernel.refusal('compose-invalid', `in a folder: ${kernel.messageOf(error)}`));
  }
  const bound = await bind(variables, []);
  const survey = bound.ok ? await release.surveyProject({ target: TARGET }, signal) : bound;
  if (!survey.ok) return survey;
  const required = survey.value.unsetVariables.filter((one) => one.required && !variables[one.name]);
  for (const { name } of required) variables[name] = madeUp(name);
  if (required.length > 0) console.log(`  ${template.name} asks for ${required.map(({ name }) => name).join(', ')}`);
  if (required.length > 0) return plan(template, variables);
  const grants = survey.value.neededGrants.map(({ grant }) => grant);
  furtherGrants = grants.filter((grant) => grant !== 'root');
  const { websites: declared, notes } = proposeWebsites(survey.value);
  const proposed = template.isFromCatalogue ? pageWebsites(survey.value, undefined) : kernel.ok(declared);
  if (!proposed.ok) return proposed;
  const websites = proposed.value;
  if (websites.length > 1) {
    const addresses = websites.map(({ to, prefixes }) => to + prefixes.join());
    console.log(`  ${template.name} has the websites ${addresses.join(', ')}.`, ...notes);
  }
  const attempt = async (): Promise<kernel.Outcome<unknown>> => {
    const granted = await bind(variables, grants, websites);
    return granted.ok ? release.plan({ target: TARGET }, signal) : granted;
  };
  const planned = await attempt();
  const request = planned.ok ? null : templateRequestIn(planned.refusal);
  if (request === null) return planned;
  // The daemon would now add these to the binding.
  for (const name of [...request.generated, ...Object.keys(request.addresses)]) variables[name] = 'example';
  const replanned = await attempt();
  if (!replanned.ok || websites.length < 2) return replanned;
  // The first website's variables name no website.
  const addressed = new Set(Object.keys(request.addresses).map((name) => request.websites?.[name])).size;
  if (addressed >= new Set(websites.map(({ site }) => site)).size) withSeveral += 1;
  else console.log(`  ${template.name} has a website without a SERVICE_URL of its own`);
  return replanned;
}

/** Planning runs Compose, so only a refused template needs this second opinion. */
function isAcceptedByCompose(program: string, { files }: Template, env: Record<string, string>): boolean {
  const cwd = mkdtempSync(join(root, 'plain-'));
  writeFiles(cwd, { ...files, '.env': '' });
  return spawnSync(program, ['--project-name', TARGET, 'config'], { cwd, env: { HOME: root, ...env } }).status === 0;
}

const options = { shard: { type: 'string' }, catalogue: { type: 'boolean' } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const [shard = 1, shards = 1] = values.shard?.split('/').map(Number) ?? [];

try {
  const program = valueOf(await compose.find());
  console.log(spawnSync(program, ['version'], { encoding: 'utf8' }).stdout.trim());
  for (const checkout of positionals) {
    const all = values.catalogue ? await templatesOfCatalogue(checkout, root) : templatesIn(checkout);
    const templates = all.filter((_, at) => at % shards === shard - 1);
    const counts = { valid: 0, planned: 0, withGrants: 0 };
    for (const template of templates) {
      const variables = { ...template.variables };
      const planned = await plan(template, variables);
      if (!planned.ok && !template.isForCoolify && !isAcceptedByCompose(program, template, variables)) continue;
      counts.valid += 1;
      if (planned.ok) counts.planned += 1;
      else console.log(`  ${template.name}: ${planned.refusal.reason}`);
      if (!planned.ok || furtherGrants.length === 0) continue;
      counts.withGrants += 1;
      console.log(`  ${template.name} needs ${furtherGrants.join(', ')}`);
    }
    console.log(
      `${checkout}: ${templates.length} templates, ${counts.valid} count, planning accepts ${counts.planned}, ` +
        `${withSeveral} of them with several websites, ${counts.withGrants} only with a grant beyond root`,
    );
    withSeveral = 0;
  }
} finally {
  rmSync(root, { recursive: true, force: true });
}
