// What a runner of kind `auto` adds to the sandbox, so that a build which works on the machine works there too.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type BubblewrapGrant, withMirrorsOf } from '@idunn/config';
import { type Outcome, refused } from '@idunn/kernel';
import type { RunReport } from '@idunn/release';

/** The machine's settings of package tools that may name a mirror. */
const MIRROR_SETTINGS = ['/etc/npmrc', '/etc/pip.conf', '/etc/xdg/pip/pip.conf', '/etc/uv/uv.toml', '/etc/gemrc'];
/** A preview sees none of these, because they may hold a token. */
const SETTINGS = [...MIRROR_SETTINGS, '/etc/gitconfig', '/etc/maven'];
/** Debian keeps the machine's gems outside `/usr`, and Bundler may be one of them. */
const GEMS = '/var/lib/gems';
/** A company's DNS may lead these names to a mirror at a private address. No repository controls them. */
const REGISTRIES = [
  'registry.npmjs.org registry.yarnpkg.com pypi.org files.pythonhosted.org rubygems.org index.rubygems.org',
  'proxy.golang.org sum.golang.org index.crates.io static.crates.io',
  'repo.maven.apache.org plugins.gradle.org plugins-artifacts.gradle.org',
].flatMap((names) => names.split(' ').map((name) => `https://${name}`));
/** Directories of packages whose programs load files of other packages there. */
const PACKAGE_STORE = /^(?:\/nix\/store|\/gnu\/store|.*?\/\.linuxbrew|.*?\/node_modules)(?=\/)/;

export const toolSettingsOf = (prefixes: readonly string[], programs: readonly string[]): readonly string[] => [
  ...SETTINGS,
  GEMS,
  ...prefixes.map((prefix) => join(prefix, 'etc/npmrc')),
  // Maven keeps its launcher and its settings beside `bin` and `lib`.
  ...prefixes.filter((prefix) => existsSync(join(prefix, 'bin/m2.conf'))),
  ...programs.flatMap((path) => PACKAGE_STORE.exec(path)?.[0] ?? []),
];

/** Allows the registries, and the mirrors in the machine's settings. A cloud's mirrors have private addresses. */
export async function withMachineMirrors(grant: BubblewrapGrant, files = MIRROR_SETTINGS): Promise<BubblewrapGrant> {
  const texts = await Promise.all(files.map((file) => readFile(file, 'utf8').catch(() => '')));
  return withMirrorsOf(grant, [...REGISTRIES, ...texts].join('\n').replaceAll(/^\s*[#;].*$/gm, ''));
}

/** The cache and the tree are separate mounts, so uv cannot link between them, and would warn of that in each build. */
export const withToolDefaults = (grant: BubblewrapGrant): BubblewrapGrant => ({
  ...grant,
  environment: { UV_LINK_MODE: 'copy', ...grant.environment },
});

/** How programs report a file or a host that they cannot reach. */
const OUT_OF_REACH = new RegExp(
  'ENOENT|EROFS|ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ENETUNREACH|\\b403\\b|no such file|not found|read-only file|' +
    'connection refused|unreachable|resolve host|name resolution|tunnel|proxy',
  'i',
);

const ADVICE =
  'The step ran in a sandbox. If it needs a private host, add hosts = ["HOST:PORT"] under [network.build] in the ' +
  'binding. For a path of the machine, write kind = "auto" and mount = [{ source = "/PATH" }] under [runner.build]. ' +
  'To build without a sandbox, write kind = "host-native" there, and deploy with --accept host-build.';

/** Adds the ways out to a failure that the sandbox may have caused. Nobody chose this sandbox, so it can surprise. */
export function withSandboxAdvice(outcome: Outcome<RunReport>): Outcome<RunReport> {
  if (outcome.ok || outcome.refusal.code !== 'step-failed') return outcome;
  const { remedy, detail } = outcome.refusal;
  const isSuspect = OUT_OF_REACH.test(String(Object(detail)['lastLines']));
  return isSuspect ? refused({ ...outcome.refusal, remedy: `${remedy} ${ADVICE}` }) : outcome;
}
