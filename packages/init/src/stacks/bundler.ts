import { type Facts, firstTracked, isTracked, textOf } from '../facts.ts';
import { findDependency } from '../guess/dependencies.ts';
import { cached, type InstallCache, uncached } from '../guess/install-cache.ts';
import { START_DEFAULTS, type Started } from '../guess/started.ts';
import { type Doubt, declaredFact } from '../model.ts';
import {
  type BuildNeeds,
  buildStep,
  type Follow,
  type Stack,
  type StackBuild,
  type StartCandidate,
  unlocked,
} from './stack.ts';

const GEMS = 'vendor/bundle';
/** Bundler writes a binstub here for each executable of a gem. A service needs such a file in its artifact. */
const PROGRAMS = 'vendor/bin';
const SERVERS = /^(?:puma|rackup|unicorn|thin|falcon|sidekiq|good_job)$/;

const UNSEALED: Doubt = {
  what: '.bundle/config chooses the gems of the machine, which are not part of the release',
  remedy: 'Keep those gems installed, or remove path.system there and run idunn init again.',
};

export const bundler: Stack = {
  language: 'ruby',
  manifests: ['Gemfile'],
  reads: /^\.bundle\/config$/,
  programs: ['ruby', 'bundle'],
  isUsed: (facts) => isTracked(facts, 'Gemfile'),
  nameOf: () => '',
  starts,
  resolve,
  build,
};

function starts(facts: Facts): readonly StartCandidate[] {
  if (!isTracked(facts, 'Gemfile')) return [];
  if (isTracked(facts, 'config.ru')) {
    const hasPuma = findDependency(facts, /^puma$/) !== null;
    const argv = hasPuma
      ? ['puma', '--bind', 'tcp://{host}:{port}']
      : ['rackup', '--host', '{host}', '--port', '{port}'];
    return [{ argv, because: 'config.ru is an application of Rack' }];
  }
  const mainFile = firstTracked(facts, ['app.rb', 'server.rb', 'main.rb']);
  return mainFile === null ? [] : [{ argv: ['ruby', mainFile], because: `${mainFile} is there` }];
}

function resolve(facts: Facts, argv: readonly string[], follow: Follow): Started | null {
  if (!isTracked(facts, 'Gemfile')) return null;
  const isExec = /^(?:(?:\.\/)?bin\/)?bundle$/.test(argv[0] ?? '') && argv[1] === 'exec';
  const [name = '', ...args] = isExec ? argv.slice(2) : argv;
  const isRuby = isExec || /^(?:rails|rake)$/.test(name) || SERVERS.test(name);
  if (!isRuby) return null;
  if (name === 'ruby' || name.includes('/')) return follow({ argv: [name, ...args], variables: [] });
  const path = firstTracked(facts, [`bin/${name}`]) ?? `${PROGRAMS}/${name}`;
  const several = `${name} may start workers`;
  return {
    ...START_DEFAULTS,
    service: { artifact: 'app', path, interpreter: 'ruby' },
    args,
    language: 'ruby',
    several,
  };
}

function build(facts: Facts, { commands }: BuildNeeds): StackBuild {
  if (!isTracked(facts, 'Gemfile')) return { steps: [], guesses: [], doubts: [] };
  const isLocked = isTracked(facts, 'Gemfile.lock');
  const isSystem = /^BUNDLE_PATH__SYSTEM: *["']?true/m.test(textOf(facts, '.bundle/config') ?? '');
  const settings = {
    ...(isSystem ? {} : { BUNDLE_PATH: GEMS }),
    ...(isLocked ? { BUNDLE_FROZEN: 'true' } : {}),
    BUNDLE_WITHOUT: 'development:test',
  };
  const { cache, guess } = isSystem ? uncached('they are the gems of the machine') : cacheOf(facts);
  const paths = commands.map(({ service }) => (service.becomes ?? service).path ?? '');
  const needsPrograms = paths.some((path) => path.startsWith(PROGRAMS));
  const why = 'where Bundler finds the gems of the build';
  return {
    steps: [
      buildStep('install', ['bundle', 'install'], cache ? { cache } : {}),
      ...(needsPrograms ? [buildStep('programs', ['bundle', 'binstubs', '--all', '--path', PROGRAMS])] : []),
    ],
    buildVariables: { ...settings, LANG: 'C.UTF-8' },
    variables: [
      ...Object.entries(settings).map(([name, value]) => ({ name, value, why })),
      // Only a plain .rb file needs RUBYOPT, because the scripts in bin/ load Bundler themselves.
      ...(paths.some((path) => path.endsWith('.rb')) ? [{ name: 'RUBYOPT', value: '-rbundler/setup', why }] : []),
      { name: 'RACK_ENV', value: 'production', why: 'usual for a server' },
      { name: 'LANG', value: 'C.UTF-8', why: 'Ruby would read files as ASCII' },
    ],
    programDirectories: ['bin', PROGRAMS],
    registries: ['rubygems.org', 'index.rubygems.org'],
    guesses: [declaredFact(`Bundler installs the gems${isSystem ? '' : ` into ${GEMS}/`}`, 'Gemfile is there'), guess],
    doubts: [...(isLocked ? [] : [unlocked('Gemfile.lock', 'bundle lock')]), ...(isSystem ? [UNSEALED] : [])],
  };
}

function cacheOf(facts: Facts): InstallCache {
  if (!isTracked(facts, 'Gemfile.lock')) return uncached('no lockfile pins the gems');
  if (/^[^#\n]*(?:\bpath\b|gemspec|eval_gemfile|require_relative|File\.)/m.test(textOf(facts, 'Gemfile') ?? ''))
    return uncached('Gemfile reads other files of the source');
  const inputs = ['Gemfile', 'Gemfile.lock', '.ruby-version', '.tool-versions', '.bundle/config', 'vendor/cache'];
  return cached(inputs, GEMS, 'Gemfile.lock pins the gems');
}
